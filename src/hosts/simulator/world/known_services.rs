//! The services that the simulator models itself.

/// A service known to the simulated nodes: name, process, and whether it lives on the cluster's mount.
pub(super) const SERVICES: [(&str, &str, bool); 9] = [
    ("pstorage-mdsd", "mdsd", false),
    ("pstorage-csd", "csd", false),
    ("pstorage-fs", "pstorage-mount", false),
    ("pstorage-iscsi", "pstorage-iscsid", true),
    ("vz", "vzmond", true),
    ("parallels-server", "prl_disp_service", true),
    ("shaman", "shamand", true),
    ("pvaagent", "pvaagent", false),
    ("pvapp", "pvapp", false),
];

/// The process that a service runs as.
pub(in crate::simulator) fn process_of(service: &str) -> &str {
    SERVICES
        .iter()
        .find(|(name, ..)| *name == service)
        .map_or(service, |(_, process, _)| process)
}

/// Whether this simulation knows what a service does.
pub(in crate::simulator) fn is_modelled(service: &str) -> bool {
    SERVICES.iter().any(|(name, ..)| *name == service)
}

pub(super) fn needs_mount(service: &str) -> bool {
    SERVICES.iter().any(|(name, _, needs)| *name == service && *needs)
}
