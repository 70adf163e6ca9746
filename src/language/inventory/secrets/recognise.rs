//! What counts as a secret: a value under a telling name, or a text of a telling form.

use std::collections::BTreeSet;

use serde_json::Value;

/// A word that ends in one of these names a secret, as in `PGPASSWORD`.
const SECRET_ENDINGS: &str = "password passwd passphrase secret token credential pass pwd pw psk";
const HARMLESS_WORDS: &str = "bypass compass multipass";
/// What makes a key a secret, as in `api_key` or `apikey`. A key of a table or a cache is none.
const KEY_QUALIFIERS: &str = "api priv private secret access auth license licence ssh tls ssl master signing shared \
    encryption encrypt account activation admin app application client deploy";
/// What may follow the telling word without changing its meaning, as in `token_prod`.
const VARIANTS: &str = "prod production stage staging dev test old new current previous next default admin root \
    hash hashed plain plaintext clear encrypted vault value string data content pem hex base b";
/// A name that ends in one of these describes a secret and holds none, as in `password_file`.
const DESCRIPTIONS: &str = "file filename path dir directory folder name id type size length len bit ttl url uri port \
    host user username login owner group mode permission perm method algorithm algo format policy timeout lifetime \
    expiry age day count version enabled checking authentication encryption provider backend command server prefix \
    suffix namespace region state fingerprint";
/// So does a name with one of these first or before its last word, as in `num_tokens` or nginx's `fastcgi_pass`.
const HARMLESS_BEGINNINGS: &str = "num max min fastcgi uwsgi scgi grpc";
/// A key with one of these in its name is for everybody.
const PUBLIC: &str = "pub public authorized apt rpm repo";
const SWITCHES: &str = "yes no true false on off enabled disabled none null";
const KEY_FILE_ENDINGS: [&str; 6] = [".key", ".pem", ".keyring", ".p12", ".json", ".gpg"];

fn is_among(words: &str, word: &str) -> bool {
    let singular = word.strip_suffix('s').unwrap_or(word);
    words
        .split_whitespace()
        .any(|known| known == word || known == singular)
}

/// The words of `db_password2` or `dbPassword`, in lower case.
fn words_of(name: &str) -> Vec<String> {
    let mut words = vec![String::new()];
    let mut is_after_lower = false;
    for letter in name.chars() {
        if !letter.is_alphabetic() || (is_after_lower && letter.is_uppercase()) {
            words.push(String::new());
        }
        if let (true, Some(word)) = (letter.is_alphabetic(), words.last_mut()) {
            word.extend(letter.to_lowercase());
        }
        is_after_lower = letter.is_lowercase();
    }
    words.retain(|word| !word.is_empty());
    words
}

/// What a name reveals about its value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Hint {
    None,
    /// A bare `key`: only key material is secret.
    BareKey,
    /// The telling word is not the last one, as in `password_mysql`: only a text that looks made up is secret.
    Mentioned,
    /// A key with a qualifier, unless the value is a file or a public key.
    Key,
    Password,
    /// The inventory lists the name.
    Marked,
}

fn hint_of_word(word: &str) -> Hint {
    let singular = word.strip_suffix('s').unwrap_or(word);
    let mut endings = SECRET_ENDINGS.split(' ');
    if endings.any(|it| word.ends_with(it) || singular.ends_with(it)) && !is_among(HARMLESS_WORDS, word) {
        return Hint::Password;
    }
    match singular.strip_suffix("key").or(singular.strip_suffix("keyring")) {
        Some("") => Hint::BareKey,
        Some(before) if is_among(KEY_QUALIFIERS, before) => Hint::Key,
        _ => Hint::None,
    }
}

fn is_description(words: &[String]) -> bool {
    words.last().is_some_and(|word| is_among(DESCRIPTIONS, word))
        || words
            .iter()
            .rev()
            .nth(1)
            .into_iter()
            .chain(words.first())
            .any(|word| is_among(HARMLESS_BEGINNINGS, word))
}

fn hint_of_words(words: &[String]) -> Hint {
    let telling = words.iter().rposition(|word| hint_of_word(word) > Hint::None);
    let Some(at) = telling.filter(|_| !is_description(words)) else {
        return Hint::None;
    };
    let is_qualified = words[..at]
        .iter()
        .any(|word| is_among(KEY_QUALIFIERS, word) || hint_of_word(word) == Hint::Password);
    let hint = match hint_of_word(&words[at]) {
        Hint::BareKey | Hint::Key if words.iter().any(|word| is_among(PUBLIC, word)) => Hint::None,
        Hint::BareKey if is_qualified => Hint::Key,
        hint => hint,
    };
    match words[at + 1..].iter().all(|word| is_among(VARIANTS, word)) {
        true => hint,
        false => hint.min(Hint::Mentioned),
    }
}

/// Whether a text has a long run of letters and digits, as hexadecimal, Base64 and a UUID do.
fn has_key_material(text: &str) -> bool {
    let is_mixed = |run: &str| {
        run.contains(|it: char| it.is_ascii_digit()) && run.contains(|it: char| it.is_ascii_alphabetic())
    };
    let mut runs = text.split(|it: char| !it.is_ascii_alphanumeric() && it != '+');
    let is_base64 = text.len() >= 16 && text.trim_end().ends_with('=') && !text.contains(' ');
    let is_uuid = text.len() == 36 && text.chars().all(|it| it.is_ascii_hexdigit() || it == '-');
    runs.any(|run| run.len() >= 16 && is_mixed(run)) || is_base64 || is_uuid
}

/// Whether a text looks like a password, and not like a word, a number or the name of something.
fn looks_made_up(text: &str) -> bool {
    let is_name = text.contains(['-', '_', '.']) && !text.contains(char::is_uppercase);
    let has_other = text.contains(|it: char| !it.is_alphabetic() && !"-_.".contains(it));
    let has_word = text
        .split(|it: char| !it.is_alphabetic())
        .any(|run| run.len() > 2);
    text.len() >= 7 && has_word && has_other && !is_name && !text.contains(char::is_whitespace)
}

pub(super) fn is_switch(text: &str) -> bool {
    SWITCHES
        .split(' ')
        .any(|switch| text.eq_ignore_ascii_case(switch))
}

/// Whether a whole text is a secret, given what its name says.
fn is_secret(hint: Hint, text: &str) -> bool {
    let begins = |starts: &[&str]| starts.iter().any(|it| text.starts_with(it));
    // Base64 and passwords may begin with a slash too, but they have capitals and no dots.
    let is_path = || {
        begins(&["/", "~/", "./", "../"])
            && !text.contains(['\n', '=', '+'])
            && (text.contains('.') || !text.contains(char::is_uppercase))
            && (hint < Hint::Password || text[1..].contains('/'))
    };
    // The address of a webhook is a secret itself. A password in an address is found later.
    let is_url = || {
        text.split_once("://")
            .is_some_and(|(scheme, _)| scheme.chars().all(is_name_letter))
    };
    let is_plain =
        || is_switch(text) || is_path() || (is_url() && (hint < Hint::Key || !has_key_material(text)));
    let is_mode = || text.len() == 4 && text.starts_with('0') && text.chars().all(|it| it.is_digit(8));
    let is_public =
        || begins(&["ssh-", "ecdsa-"]) || text.contains("PUBLIC KEY") || text.contains("CERTIFICATE-");
    let is_key_file = || begins(&["id_"]) || KEY_FILE_ENDINGS.iter().any(|it| text.ends_with(it));
    let is_no_key = || is_plain() || is_mode() || is_public() || is_key_file();
    let is_hash = || {
        let schemes = ["$1$", "$2a$", "$2b$", "$2y$", "$5$", "$6$", "$y$", "$argon2"];
        schemes.iter().any(|it| text.starts_with(it)) && text.len() > 20
    };
    match hint {
        _ if text.trim().is_empty() => false,
        _ if text.contains("PRIVATE KEY-----") || text.contains("$ANSIBLE_VAULT") || is_hash() => true,
        Hint::None => false,
        Hint::BareKey => !is_no_key() && has_key_material(text),
        Hint::Mentioned => !is_no_key() && (has_key_material(text) || looks_made_up(text)),
        Hint::Key => !is_no_key(),
        Hint::Password => !is_plain(),
        Hint::Marked => true,
    }
}

/// The names that an inventory lists as secret. `!NAME` lists one as harmless.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Marks(pub BTreeSet<String>);

impl Marks {
    /// `None`: the name is listed as harmless.
    fn hint(&self, name: &str) -> Option<Hint> {
        if self.0.contains(name) {
            return Some(Hint::Marked);
        }
        let is_cleared = !self.0.is_empty() && self.0.contains(&format!("!{name}"));
        (!is_cleared).then(|| hint_of_words(&words_of(name)))
    }

    pub(super) fn is_secret_name(&self, name: &str) -> bool {
        self.hint(name).is_some_and(|hint| hint > Hint::None)
    }

    /// The secret parts of a value. Lists and tables are JSON.
    pub(super) fn find(&self, name: &str, text: &str) -> Vec<String> {
        let mut found = Vec::new();
        if let Some(hint) = self.hint(name) {
            self.find_in_text(hint, text, &mut found);
        }
        found
    }

    fn find_in_text(&self, hint: Hint, text: &str, found: &mut Vec<String>) {
        match read_nested(text) {
            Some(value) => self.find_in_value(hint, &value, found),
            None if is_secret(hint, text) => found.push(text.to_owned()),
            None => found.extend(find_within(text).into_iter().map(str::to_owned)),
        }
    }

    fn find_in_value(&self, hint: Hint, value: &Value, found: &mut Vec<String>) {
        match value {
            Value::String(text) => self.find_in_text(hint, text, found),
            Value::Number(number) if hint >= Hint::Key => found.push(number.to_string()),
            Value::Array(items) => items.iter().for_each(|it| self.find_in_value(hint, it, found)),
            Value::Object(fields) => {
                // In `{name: DB_PASSWORD, value: …}` the name is data.
                let label = ["name", "key"].into_iter().find(|it| fields.contains_key(*it));
                let label = label.filter(|_| fields.contains_key("value"));
                let labelled = label.and_then(|it| self.hint(fields[it].as_str()?));
                for (name, inner) in fields.iter().filter(|(name, _)| Some(name.as_str()) != label) {
                    let Some(own) = self.hint(name) else { continue };
                    let inherited = match name.as_str() {
                        "value" => hint.max(labelled.unwrap_or(Hint::None)),
                        _ if hint < Hint::Marked && is_description(&words_of(name)) => Hint::None,
                        // The fields of a key mostly describe it. `api_keys` may also hold keys by their names.
                        _ if hint == Hint::BareKey => Hint::None,
                        _ if hint == Hint::Key => Hint::BareKey,
                        _ => hint,
                    };
                    self.find_in_value(own.max(inherited), inner, found);
                }
            }
            _ => {}
        }
    }
}

/// The list or table that a text is.
pub(super) fn read_nested(text: &str) -> Option<Value> {
    let is_nested = text.trim_start().starts_with(['[', '{']);
    is_nested.then(|| serde_json::from_str(text).ok()).flatten()
}

pub(super) fn is_name_letter(letter: char) -> bool {
    letter.is_alphanumeric() || "_-.".contains(letter)
}

/// The name that stands before a `=` or `:`, with or without quotes.
pub(super) fn name_before(text: &str) -> &str {
    let text = text.trim_end_matches([' ', '\t']).trim_end_matches(['"', '\'']);
    let letters = text.chars().rev().take(100).take_while(|it| is_name_letter(*it));
    &text[text.len() - letters.map(char::len_utf8).sum::<usize>()..]
}

/// The secrets inside a text: passwords of URLs, `password=…`, `--token …` and the like.
pub(super) fn find_within(text: &str) -> Vec<&str> {
    let urls = text.match_indices("://");
    let mut found: Vec<&str> = urls.filter_map(|(at, _)| url_password(&text[at + 3..])).collect();
    let hint_of_last = |name: &str| {
        let words = words_of(name);
        let last = words.last().map_or(Hint::None, |word| hint_of_word(word));
        last.min(hint_of_words(&words))
    };
    for (at, sign) in text.match_indices(['=', ':']) {
        let rest = &text[at + 1..];
        if sign == "=" || rest.starts_with([' ', '"']) {
            let hint = hint_of_last(name_before(&text[..at]));
            found.extend(
                (hint > Hint::None)
                    .then(|| first_value(rest))
                    .filter(|it| is_secret(hint, it)),
            );
        }
    }
    for (at, _) in text.match_indices(' ') {
        let (before, word) = (&text[..at], name_before(&text[..at]));
        let hint = match word {
            "Bearer" => Hint::Password,
            "-p" if before.ends_with("sshpass -p") => Hint::Password,
            _ if word.starts_with("--") => hint_of_last(word),
            _ => continue,
        };
        let value = first_value(&text[at..]);
        found.extend((is_secret(hint, value) && !value.starts_with('-')).then_some(value));
    }
    // A reference to a variable of the shell is no value.
    found.retain(|it| !it.starts_with("$(") && !it.starts_with("${"));
    found
}

/// The value at the start of a text, without its quotes.
fn first_value(text: &str) -> &str {
    let text = text.trim_start_matches([' ', '\t']);
    let ends: &[char] = match text.chars().next() {
        Some('"') => &['"', '\n'],
        Some('\'') => &['\'', '\n'],
        _ => &[' ', '\t', '\r', '\n', '&', ';', '"', '\''],
    };
    let text = text.strip_prefix(['"', '\'']).unwrap_or(text);
    &text[..text.find(ends).unwrap_or(text.len())]
}

/// The password in what follows `://`. People do not always escape a `/` or `@` in it.
fn url_password(rest: &str) -> Option<&str> {
    let url = &rest[..rest.find([' ', '\t', '\n', '"']).unwrap_or(rest.len())];
    let first = url.find('@')?;
    let host_end = url[first..].find(['/', ',']).map_or(url.len(), |at| first + at);
    let login = &url[..url[..host_end].rfind('@')?];
    let Some((user, password)) = login.split_once(':') else {
        // Code hosts take a token in the place of the user.
        return (login.len() >= 20 && !login.contains('/')).then_some(login);
    };
    let after_port = password.trim_start_matches(|letter: char| letter.is_ascii_digit());
    let is_port = after_port.len() < password.len() && after_port.starts_with(['/', ',']);
    (!password.is_empty() && !user.contains('/') && !is_port).then_some(password)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_are_found_by_name_and_by_form() {
        let cases: [(&str, &str, &[&str]); _] = [
            ("db_password", "postgres", &["postgres"]),
            ("password_mysql", "hunter2secret", &["hunter2secret"]),
            ("secret_key_base", "abcd", &["abcd"]),
            ("aws_secret_access_key", "abcd", &["abcd"]),
            ("proxy_pass", "letmein", &["letmein"]),
            ("pin_password", "0600", &["0600"]),
            ("key", "AQBzLd5fAAAAABAA0a==", &["AQBzLd5fAAAAABAA0a=="]),
            (
                "api_keys",
                r#"{"shop":"sk_4eC39HqLyjWDarjtT1","scope":"read"}"#,
                &["sk_4eC39HqLyjWDarjtT1"],
            ),
            (
                "hook_token",
                "https://h/4eC39HqLyjWDarjtT1",
                &["https://h/4eC39HqLyjWDarjtT1"],
            ),
            ("proxy_pass", "http://me:abcd@backend", &["abcd"]),
            ("proxy_pass", "http://backend:8080", &[]),
            ("php_fastcgi_pass", "127.0.0.1:9000", &[]),
            ("ceph_keyring_permissions", "0600", &[]),
            (
                "openstack_keys",
                r#"[{"name":"a","caps":{"mon":"profile rbd"},"mode":"0600"}]"#,
                &[],
            ),
            ("key_server", "keyserver.ubuntu.com", &[]),
            ("cache_key_prefix", "prod", &[]),
            ("cache_key", "user-profile-v2-cache", &[]),
            ("primary_key", "name", &[]),
            ("token_bucket_rate", "1000", &[]),
            ("password_min_len", "1024", &[]),
            ("password_hashing", "scram-sha-256", &[]),
            ("pass_through", "enabled", &[]),
            ("db_secret", "/run/secrets/db", &[]),
            ("tls_key", "server.key", &[]),
            ("options", "--sort-key name key=value", &[]),
            ("db_password", "hunter2", &["hunter2"]),
            ("PGPASSWORD", "hunter2", &["hunter2"]),
            ("rootpw", "x", &["x"]),
            ("apiKey2", "/Ab3d/Ef", &["/Ab3d/Ef"]),
            ("token_prod", "abcd", &["abcd"]),
            ("blob", "$ANSIBLE_VAULT;1.1\n6162", &["$ANSIBLE_VAULT;1.1\n6162"]),
            ("dsn", "pg://app:p@ss@db/x,redis://:a/b@r", &["p@ss", "a/b"]),
            ("dsn", "host=db password='a b' sslmode=require", &["a b"]),
            ("options", "--user app --password abcd -v", &["abcd"]),
            ("ssh", "ProxyCommand=sshpass -p abcd ssh gate", &["abcd"]),
            ("users", r#"[{"name":"app","password":1234}]"#, &["1234"]),
            ("credentials", r#"{"user":"app","prod":"abcd"}"#, &["abcd"]),
            ("env", r#"[{"name":"DB_PASS","value":"abcd"}]"#, &["abcd"]),
            ("licence", r#"{"id":"abcd"}"#, &["abcd"]),
            ("sysctl", r#"[{"key":"vm.swappiness","value":1}]"#, &[]),
            ("sort_key", "rack", &[]),
            ("tls_key", "/etc/ssl/Web.pem", &[]),
            ("ssh_keys", r#"["ssh-ed25519 AAAA"]"#, &[]),
            ("password_file", "secret.txt", &[]),
            ("use_password", "yes", &[]),
            ("num_tokens", "256", &[]),
            ("keyboard", "german", &[]),
            ("private_ip", "10.0.0.1", &[]),
            ("bypass", "cache", &[]),
            ("mirror", "https://example.org:8443/a@b", &[]),
            ("ssh", "-o StrictHostKeyChecking=accept-new", &[]),
        ];
        let marks = Marks(["licence", "!sort_key"].map(str::to_owned).into());
        for (name, text, secrets) in cases {
            assert_eq!(marks.find(name, text), secrets, "{name} = {text}");
        }
    }
}
