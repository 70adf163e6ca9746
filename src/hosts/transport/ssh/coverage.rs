//! What of a host's configuration this process can do by itself, and what it leaves to `ssh`.

use std::borrow::Cow;
use std::path::{Path, PathBuf};
use std::str::FromStr;

use russh::keys::ssh_key::Algorithm;
use russh::{Preferred, cipher, kex, mac};

use super::client::Target;
use super::configuration::Configuration;

/// A configuration that this process can follow.
#[derive(Debug, Clone)]
pub(super) struct Covered {
    /// The host through which this one is reached.
    pub gate: Option<Target>,
    /// The files of known host keys, the user's first.
    pub known_files: Vec<PathBuf>,
    /// The algorithms of both sides' liking, most preferred first.
    pub preferred: Preferred,
    /// The files of private keys, in order.
    pub identities: Vec<PathBuf>,
    /// The socket of the agent.
    pub agent: Option<PathBuf>,
    /// The variables that the command is given, where the server takes them.
    pub variables: Vec<(String, String)>,
}

/// Options that are followed when they are off, and left to `ssh` when they are on.
const ONLY_OFF: [(&str, &str); 8] = [
    // the key, what it asks for
    ("checkhostip", "host key checks by IP address (CheckHostIP)"),
    (
        "verifyhostkeydns",
        "host key verification through DNS (VerifyHostKeyDNS)",
    ),
    (
        "nohostauthenticationforlocalhost",
        "skipping host key checks for localhost (NoHostAuthenticationForLocalhost)",
    ),
    ("forwardagent", "agent forwarding (ForwardAgent)"),
    ("forwardx11", "X11 forwarding (ForwardX11)"),
    (
        "permitlocalcommand",
        "permission to run local commands (PermitLocalCommand)",
    ),
    ("tunnel", "a network tunnel (Tunnel)"),
    ("requesttty", "a terminal (RequestTTY)"),
];

/// Options that are left to `ssh` when they are there at all.
const ONLY_ABSENT: [(&str, &str); 12] = [
    ("proxycommand", "a proxy (ProxyCommand)"),
    ("certificatefile", "a certificate (CertificateFile)"),
    (
        "knownhostscommand",
        "host keys from a command (KnownHostsCommand)",
    ),
    ("revokedhostkeys", "a file of revoked keys (RevokedHostKeys)"),
    ("pkcs11provider", "smart card keys (PKCS11Provider)"),
    ("bindaddress", "a source address (BindAddress)"),
    ("bindinterface", "a source interface (BindInterface)"),
    ("localforward", "forwarded ports (LocalForward)"),
    ("remoteforward", "forwarded ports (RemoteForward)"),
    ("dynamicforward", "forwarded ports (DynamicForward)"),
    ("remotecommand", "a remote command (RemoteCommand)"),
    ("addressfamily", "a fixed address family (AddressFamily)"),
];

/// Looks through a configuration. `usual` is that of a client without any configuration file.
///
/// # Errors
///
/// What is left to `ssh`, as it goes on "the configuration wants …".
pub(super) fn cover(
    configuration: &Configuration,
    usual: &Configuration,
    home: &str,
) -> Result<Covered, String> {
    for (key, wanted) in ONLY_OFF {
        let value = configuration.value(key);
        if value.is_some_and(|value| !matches!(value, "no" | "false" | "auto")) {
            return Err(wanted.to_owned());
        }
    }
    for (key, wanted) in ONLY_ABSENT {
        let value = configuration.value(key).filter(|value| *value != "any");
        if value.is_some() {
            return Err(wanted.to_owned());
        }
    }
    check_authentication(configuration)?;
    let expand = |written: &str| {
        let path = configuration.path(written, home);
        path.map_err(|sign| format!("the token {sign} in `{written}`"))
    };
    let all = |texts: Vec<&str>| {
        texts
            .into_iter()
            .map(expand)
            .collect::<Result<Vec<PathBuf>, String>>()
    };
    let mut known = configuration.files("userknownhostsfile");
    known.extend(configuration.files("globalknownhostsfile"));
    known.retain(|file| file != "none");
    let identities = configuration
        .values("identityfile")
        .filter(|file| *file != "none");
    let identities = all(identities.collect())?;
    let has_certificate = |key: &&PathBuf| Path::new(&format!("{}-cert.pub", key.display())).exists();
    if let Some(key) = identities.iter().find(has_certificate) {
        return Err(format!("the certificate of {}", key.display()));
    }
    Ok(Covered {
        gate: configuration.value("proxyjump").map(read_jump).transpose()?,
        known_files: all(known.iter().map(String::as_str).collect())?,
        preferred: choose_algorithms(configuration, usual)?,
        identities,
        agent: find_agent(configuration, &expand)?,
        variables: choose_variables(configuration),
    })
}

fn check_authentication(configuration: &Configuration) -> Result<(), String> {
    if configuration.value("pubkeyauthentication") == Some("no")
        || configuration.value("pubkeyauthentication") == Some("false")
    {
        return Err("login methods other than keys (PubkeyAuthentication no)".to_owned());
    }
    let methods = configuration.list("preferredauthentications");
    if !methods.is_empty() && !methods.contains(&"publickey") {
        return Err("login methods other than keys (PreferredAuthentications)".to_owned());
    }
    let smallest = configuration
        .value("requiredrsasize")
        .and_then(|size| size.parse::<u32>().ok());
    if smallest.is_some_and(|size| size > 2048) {
        return Err("large RSA keys (RequiredRSASize)".to_owned());
    }
    Ok(())
}

/// The last of the hosts that are jumped over, which is reached over the others.
pub(super) fn read_jump(written: &str) -> Result<Target, String> {
    let (before, last) = match written.rsplit_once(',') {
        Some((before, last)) => (Some(before), last),
        None => (None, written),
    };
    let wrong = || format!("the jump host `{last}` (ProxyJump)");
    let place = last.strip_prefix("ssh://").unwrap_or(last).trim_end_matches('/');
    let (user, place) = match place.rsplit_once('@') {
        Some((user, place)) => (Some(user), place),
        None => (None, place),
    };
    let (host, port) = if let Some(rest) = place.strip_prefix('[') {
        let (host, port) = rest.split_once(']').ok_or_else(wrong)?;
        (host, port.strip_prefix(':'))
    } else {
        match place.split_once(':') {
            // More than one colon: an address without a port.
            Some((_, port)) if port.contains(':') => (place, None),
            Some((host, port)) => (host, Some(port)),
            None => (place, None),
        }
    };
    if host.is_empty() || host.starts_with('-') {
        return Err(wrong());
    }
    let mut options = Vec::new();
    for (flag, value) in [("-J", before), ("-l", user), ("-p", port)] {
        if let Some(value) = value {
            options.extend([flag.to_owned(), value.to_owned()]);
        }
    }
    Ok(Target {
        host: host.to_owned(),
        options,
    })
}

/// The algorithms that both the configuration and this process know, in its order.
fn choose_algorithms(configuration: &Configuration, usual: &Configuration) -> Result<Preferred, String> {
    let none = |what: &str| format!("{what} that quorate does not support");
    let read_kex = |name: &str| kex::Name::try_from(name).ok().filter(|name| *name != kex::NONE);
    let named = configuration.list("kexalgorithms");
    let mut kexes = Vec::new();
    if named == usual.list("kexalgorithms") {
        kexes.push(kex::MLKEM768X25519_SHA256);
        kexes.extend(
            pick(&named, read_kex)
                .into_iter()
                .filter(|it| *it != kex::MLKEM768X25519_SHA256),
        );
    } else {
        // If the host has none of these, `ssh` may choose the next one, which quorate lacks.
        kexes.extend(named.iter().map_while(|name| read_kex(name)));
    }
    if kexes.is_empty() {
        return Err(none("key exchanges (KexAlgorithms)"));
    }
    kexes.extend([
        kex::EXTENSION_SUPPORT_AS_CLIENT,
        kex::EXTENSION_OPENSSH_STRICT_KEX_AS_CLIENT,
    ]);
    let ciphers: Vec<cipher::Name> = pick(&configuration.list("ciphers"), |name| {
        let found = cipher::Name::try_from(name).ok();
        found.filter(|name| *name != cipher::NONE && *name != cipher::CLEAR)
    });
    if ciphers.is_empty() {
        return Err(none("ciphers (Ciphers)"));
    }
    let macs: Vec<mac::Name> = pick(&configuration.list("macs"), |name| {
        mac::Name::try_from(name).ok().filter(|name| *name != mac::NONE)
    });
    if macs.is_empty() {
        return Err(none("MAC algorithms (MACs)"));
    }
    let keys = pick(&configuration.list("hostkeyalgorithms"), read_algorithm);
    if keys.is_empty() {
        return Err(none("host keys (HostKeyAlgorithms)"));
    }
    Ok(Preferred {
        kex: Cow::Owned(kexes),
        cipher: Cow::Owned(ciphers),
        mac: Cow::Owned(macs),
        key: Cow::Owned(keys),
        ..Preferred::DEFAULT
    })
}

fn pick<T>(names: &[&str], read: impl Fn(&str) -> Option<T>) -> Vec<T> {
    names.iter().filter_map(|name| read(name)).collect()
}

/// A kind of host keys that this process can check.
fn read_algorithm(name: &str) -> Option<Algorithm> {
    let algorithm = Algorithm::from_str(name).ok()?;
    match algorithm {
        Algorithm::Ed25519 | Algorithm::Ecdsa { .. } | Algorithm::Rsa { .. } => Some(algorithm),
        _ => None,
    }
}

fn find_agent(
    configuration: &Configuration,
    expand: &impl Fn(&str) -> Result<PathBuf, String>,
) -> Result<Option<PathBuf>, String> {
    let from = |name: &str| {
        std::env::var_os(name)
            .filter(|path| !path.is_empty())
            .map(PathBuf::from)
    };
    Ok(match configuration.values("identityagent").next() {
        None | Some("" | "SSH_AUTH_SOCK") => from("SSH_AUTH_SOCK"),
        Some("none") => None,
        Some(written) => match written.strip_prefix('$') {
            Some(name) => from(name.trim_start_matches('{').trim_end_matches('}')),
            None => Some(expand(written)?),
        },
    })
}

/// `SendEnv` of this process's variables, then `SetEnv`.
fn choose_variables(configuration: &Configuration) -> Vec<(String, String)> {
    let patterns: Vec<&str> = configuration.words("sendenv").collect();
    let sent = std::env::vars_os().filter_map(|(name, value)| {
        let (name, value) = (name.into_string().ok()?, value.into_string().ok()?);
        super::pattern::matches_list(patterns.iter().copied(), &name).then_some((name, value))
    });
    let set = configuration.values("setenv").filter_map(|written| {
        let (name, value) = written.split_once('=')?;
        Some((name.to_owned(), value.trim_matches('"').to_owned()))
    });
    sent.chain(set).collect()
}

/// Whether a shared connection of the user's own is open at the place that the configuration gives.
pub(super) fn shared_connection(configuration: &Configuration) -> Option<PathBuf> {
    let path = Path::new(configuration.value("controlpath")?);
    (path.is_absolute() && path.exists()).then(|| path.to_path_buf())
}

#[cfg(test)]
mod tests {
    use super::{cover, kex, read_jump};
    use crate::transport::ssh::configuration::Configuration;

    const PLAIN: &str = "host n1\nhostname n1\nuser ops\nport 22\nforwardagent no\naddressfamily any\n\
        requesttty auto\nbindaddress none\n\
        kexalgorithms sntrup761x25519-sha512,curve25519-sha256\nciphers aes128-ctr,chacha20-poly1305@openssh.com\n\
        macs umac-64@openssh.com,hmac-sha2-256\n\
        hostkeyalgorithms ssh-ed25519-cert-v01@openssh.com,sk-ssh-ed25519@openssh.com,ssh-ed25519,rsa-sha2-512\n";

    fn with(line: &str) -> Configuration {
        // Of two values of a key the first one counts.
        Configuration::read(&format!("{line}\n{PLAIN}"))
    }

    #[test]
    fn what_is_not_covered_says_why() {
        let cases = [
            ("", Ok(())),
            ("requesttty false", Ok(())),
            ("proxycommand nc %h %p", Err("a proxy (ProxyCommand)")),
            ("forwardagent yes", Err("agent forwarding (ForwardAgent)")),
            ("bindaddress 10.0.0.1", Err("a source address (BindAddress)")),
            (
                "kexalgorithms sntrup761x25519-sha512",
                Err("key exchanges (KexAlgorithms) that quorate does not support"),
            ),
            (
                "ciphers 3des-cbc",
                Err("ciphers (Ciphers) that quorate does not support"),
            ),
            (
                "macs umac-64@openssh.com",
                Err("MAC algorithms (MACs) that quorate does not support"),
            ),
            (
                "hostkeyalgorithms sk-ssh-ed25519@openssh.com",
                Err("host keys (HostKeyAlgorithms) that quorate does not support"),
            ),
            (
                "pubkeyauthentication no",
                Err("login methods other than keys (PubkeyAuthentication no)"),
            ),
            (
                "preferredauthentications password",
                Err("login methods other than keys (PreferredAuthentications)"),
            ),
            ("preferredauthentications password,publickey", Ok(())),
            ("identityfile ~/%C", Err("the token %C in `~/%C`")),
        ];
        for (line, expected) in cases {
            let covered = cover(&with(line), &with(""), "/home/ops").map(|_| ());
            assert_eq!(covered, expected.map_err(str::to_owned), "{line}");
        }
    }

    #[test]
    fn a_covered_configuration_is_followed() {
        let covered = cover(
            &with("userknownhostsfile ~/.ssh/a /b\nidentityagent none\nsetenv A=b"),
            &with(""),
            "/home/ops",
        )
        .expect("it is covered");
        assert_eq!(covered.gate, None);
        assert_eq!(covered.known_files.len(), 2);
        assert_eq!(covered.preferred.key.len(), 2);
        assert_eq!(
            covered.preferred.kex[..2],
            [kex::MLKEM768X25519_SHA256, kex::CURVE25519]
        );
        assert_eq!(covered.agent, None);
        assert_eq!(covered.variables, [("A".to_owned(), "b".to_owned())]);
    }

    #[test]
    fn jump_hosts_are_read() {
        let cases = [
            ("gate", "gate", ""),
            ("ops@gate:2222", "gate", "-l ops -p 2222"),
            ("a,b:22,ops@gate", "gate", "-J a,b:22 -l ops"),
            ("ssh://ops@gate:2222", "gate", "-l ops -p 2222"),
            ("[fe80::1]:2222", "fe80::1", "-p 2222"),
            ("fe80::1", "fe80::1", ""),
        ];
        for (written, host, options) in cases {
            let target = read_jump(written).expect(written);
            assert_eq!(
                (target.host.as_str(), target.options.join(" ").as_str()),
                (host, options)
            );
        }
        assert!(read_jump("-oProxyCommand=x").is_err());
    }
}
