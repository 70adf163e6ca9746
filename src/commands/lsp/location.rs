use std::ffi::OsString;
use std::os::unix::ffi::{OsStrExt, OsStringExt};
use std::path::{Path, PathBuf};

use lsp_types::{Location, Range, Uri};
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, percent_encode};

use super::lines::Lines;
use crate::diagnostic::{SourceMap, Span};
use crate::project::{ProjectError, write_module};

/// What is not written as it is in the path of a URI.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'/')
    .remove(b'-')
    .remove(b'_')
    .remove(b'.')
    .remove(b'~');

/// The file that a URI names; `None` for a text that has none.
pub(super) fn path_of(uri: &Uri) -> Option<PathBuf> {
    let path = uri.as_str().strip_prefix("file://")?;
    // Between the slashes a machine may be named, which is this one.
    let path = &path[path.find('/')?..];
    let path = path.split(['?', '#']).next().unwrap_or(path);
    let bytes: Vec<u8> = percent_decode_str(path).collect();
    Some(PathBuf::from(OsString::from_vec(bytes)))
}

/// The URI of a file.
pub(super) fn uri_of(path: &Path) -> Option<Uri> {
    let path = std::path::absolute(path).ok()?;
    let encoded = percent_encode(path.as_os_str().as_bytes(), ESCAPED);
    format!("file://{encoded}").parse().ok()
}

/// Where a place in a file or a standard module is; the latter is written to a file that can be opened.
pub(super) fn locate(sources: &SourceMap, span: Span) -> Result<Option<Location>, ProjectError> {
    let (Some(place), Some((text, base))) = (sources.place(span), sources.whole(span.start)) else {
        return Ok(None);
    };
    let shipped = place.file.strip_prefix("stdlib/");
    let shipped = shipped.and_then(|name| name.strip_suffix(".runbook"));
    let path = match shipped {
        Some(name) => write_module(name)?,
        None => PathBuf::from(place.file),
    };
    let (start, end) = ((span.start - base) as usize, (span.end - base) as usize);
    let range = Lines::new(text).range(text, start, end);
    Ok(uri_of(&path).map(|uri| Location::new(uri, range)))
}

/// The beginning of a file.
pub(super) fn beginning_of(path: &Path) -> Option<Location> {
    uri_of(path).map(|uri| Location::new(uri, Range::default()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn paths_become_uris_and_back() {
        let cases = [
            ("/srv/a.runbook", "file:///srv/a.runbook"),
            (
                "/srv/my run/\u{fc}#1.runbook",
                "file:///srv/my%20run/%C3%BC%231.runbook",
            ),
        ];
        for (path, uri) in cases {
            let written = uri_of(Path::new(path)).expect("it is a path");
            assert_eq!(written.as_str(), uri);
            assert_eq!(path_of(&written), Some(PathBuf::from(path)));
        }
        let other: Uri = "untitled:Untitled-1".parse().expect("it is a URI");
        assert_eq!(path_of(&other), None);
    }
}
