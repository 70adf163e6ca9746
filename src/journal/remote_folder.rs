//! Recognises a journal on a network file system.

use std::path::Path;

use nix::sys::statfs::{
    AFS_SUPER_MAGIC, CODA_SUPER_MAGIC, FsType, NCP_SUPER_MAGIC, NFS_SUPER_MAGIC, SMB_SUPER_MAGIC, statfs,
};

/// How the kernel numbers the file systems of Windows shares, see `fs/smb/client/cifsfs.h` and `linux/magic.h`.
const CIFS: FsType = FsType(0xFF53_4D42);
const SMB2: FsType = FsType(0xFE53_4D42);

/// Whether a folder lies on another machine, as far as the system says.
pub(super) fn is_remote(folder: &Path) -> bool {
    statfs(folder).is_ok_and(|about| is_of_network(about.filesystem_type()))
}

/// Whether a file system is on another machine: there SQLite's write-ahead log is not safe.
fn is_of_network(kind: FsType) -> bool {
    [
        AFS_SUPER_MAGIC,
        CODA_SUPER_MAGIC,
        NCP_SUPER_MAGIC,
        NFS_SUPER_MAGIC,
        SMB_SUPER_MAGIC,
        CIFS,
        SMB2,
    ]
    .contains(&kind)
}

#[cfg(test)]
mod tests {
    use nix::sys::statfs::{EXT4_SUPER_MAGIC, TMPFS_MAGIC};

    use super::*;

    #[test]
    fn folders_on_other_machines_are_known() {
        let cases = [
            (NFS_SUPER_MAGIC, true),
            (CIFS, true),
            (SMB2, true),
            (EXT4_SUPER_MAGIC, false),
            (TMPFS_MAGIC, false),
        ];
        for (kind, expected) in cases {
            assert_eq!(is_of_network(kind), expected, "{kind:?}");
        }
        assert!(!is_remote(Path::new("/nowhere")));
    }
}
