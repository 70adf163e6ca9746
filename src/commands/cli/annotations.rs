//! Findings as the programs around Git want them.

use std::collections::BTreeSet;
use std::path::Path;

use serde_json::{Value, json};

/// A finding as `check --format json` prints it, and the file that was checked.
pub(super) struct Finding {
    pub file: String,
    pub row: Value,
}

impl Finding {
    fn text(&self, key: &str) -> &str {
        self.row[key].as_str().unwrap_or_default()
    }

    /// Its message, what its place has to do with it, and what helps.
    fn message(&self) -> String {
        let about = self.row["labels"][0]["text"].as_str().unwrap_or_default();
        let mut message = self.text("message").to_owned();
        if !about.is_empty() {
            message.push_str(&format!(": {about}"));
        }
        if !self.text("help").is_empty() {
            message.push_str(&format!("\nhelp: {}", self.text("help")));
        }
        message
    }

    /// Where it is; a finding about a whole file points at its first line.
    fn place(&self) -> (&str, [u64; 4]) {
        let label = &self.row["labels"][0];
        let number = |key: &str| label[key].as_u64().unwrap_or(1);
        (
            label["file"].as_str().unwrap_or(&self.file),
            ["line", "column", "end_line", "end_column"].map(number),
        )
    }
}

/// Workflow commands of GitHub, which it shows beside the lines of a pull request.
///
/// # Source
///
/// docs.github.com, "Workflow commands for GitHub Actions": `::error file={name},line={line},…::{message}`. Its toolkit
/// (`packages/core/src/command.ts`) says which letters are escaped.
pub(super) fn write_github(findings: &[Finding]) -> String {
    let data = |text: &str| text.replace('%', "%25").replace('\r', "%0D").replace('\n', "%0A");
    let property = |text: &str| data(text).replace(':', "%3A").replace(',', "%2C");
    let lines = findings.iter().map(|finding| {
        let (file, [line, column, end_line, end_column]) = finding.place();
        // Columns are read only within one line.
        let columns = match line == end_line {
            true => format!(",col={column},endColumn={end_column}"),
            false => String::new(),
        };
        format!(
            "::{} file={},line={line},endLine={end_line}{columns},title={}::{}\n",
            finding.text("severity"),
            property(file),
            property(finding.text("code")),
            data(&finding.message())
        )
    });
    lines.collect()
}

/// SARIF 2.1.0, the format of code scanning.
pub(super) fn write_sarif(findings: &[Finding]) -> Value {
    let codes: BTreeSet<&str> = findings.iter().map(|finding| finding.text("code")).collect();
    let rules: Vec<Value> = codes.iter().map(|code| json!({ "id": code })).collect();
    let results = findings.iter().map(|finding| {
        let (file, [line, column, end_line, end_column]) = finding.place();
        json!({
            "ruleId": finding.text("code"),
            "level": finding.text("severity"),
            "message": { "text": finding.message() },
            "locations": [{ "physicalLocation": {
                "artifactLocation": { "uri": write_uri(file) },
                "region": {
                    "startLine": line, "startColumn": column, "endLine": end_line, "endColumn": end_column,
                },
            }}],
        })
    });
    json!({
        "$schema": "https://json.schemastore.org/sarif-2.1.0.json",
        "version": "2.1.0",
        "runs": [{
            "tool": { "driver": {
                "name": "quorate", "version": env!("CARGO_PKG_VERSION"), "rules": rules,
            }},
            "columnKind": "unicodeCodePoints",
            "results": results.collect::<Vec<Value>>(),
        }],
    })
}

/// A file's name as a URI: of a relative one a relative reference.
fn write_uri(file: &str) -> String {
    let is_plain = |byte: &u8| byte.is_ascii_alphanumeric() || b"-._~/".contains(byte);
    let mut uri = match Path::new(file).is_absolute() {
        true => "file://".to_owned(),
        false => String::new(),
    };
    for byte in file.trim_start_matches("./").bytes() {
        match is_plain(&byte) {
            true => uri.push(char::from(byte)),
            false => uri.push_str(&format!("%{byte:02X}")),
        }
    }
    uri
}
