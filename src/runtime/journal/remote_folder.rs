//! Recognises a journal on a network file system.

use std::path::Path;

use nix::sys::statfs::statfs;

/// Whether a folder lies on another machine, as far as the system says. SQLite's write-ahead log is not safe there.
pub(super) fn is_remote(folder: &Path) -> bool {
    #[cfg(target_os = "linux")]
    return statfs(folder).is_ok_and(|about| is_of_network(about.filesystem_type()));
    #[cfg(not(target_os = "linux"))]
    statfs(folder)
        .is_ok_and(|about| ["afpfs", "nfs", "smbfs", "webdav"].contains(&about.filesystem_type_name()))
}

#[cfg(target_os = "linux")]
fn is_of_network(kind: nix::sys::statfs::FsType) -> bool {
    use nix::sys::statfs::{
        AFS_SUPER_MAGIC, CODA_SUPER_MAGIC, FsType, NCP_SUPER_MAGIC, NFS_SUPER_MAGIC, SMB_SUPER_MAGIC,
    };

    // How the kernel numbers the file systems of Windows shares, see `fs/smb/client/cifsfs.h` and `linux/magic.h`.
    let windows = [FsType(0xFF53_4D42), FsType(0xFE53_4D42)];
    let others = [
        AFS_SUPER_MAGIC,
        CODA_SUPER_MAGIC,
        NCP_SUPER_MAGIC,
        NFS_SUPER_MAGIC,
        SMB_SUPER_MAGIC,
    ];
    windows.contains(&kind) || others.contains(&kind)
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use nix::sys::statfs::{EXT4_SUPER_MAGIC, FsType, NFS_SUPER_MAGIC, TMPFS_MAGIC};

    use super::*;

    #[test]
    fn folders_on_other_machines_are_known() {
        let cases = [
            (NFS_SUPER_MAGIC, true),
            (FsType(0xFF53_4D42), true),
            (FsType(0xFE53_4D42), true),
            (EXT4_SUPER_MAGIC, false),
            (TMPFS_MAGIC, false),
        ];
        for (kind, expected) in cases {
            assert_eq!(is_of_network(kind), expected, "{kind:?}");
        }
        assert!(!is_remote(Path::new("/nowhere")));
    }
}
