//! What counts as a secret: a value under a telling name, or a text of a telling form.

use std::collections::BTreeSet;

use serde_json::Value;

/// A word that ends in one of these names a secret, as in `PGPASSWORD`.
const SECRET_ENDINGS: &str = "password passwd passphrase secret token credential pass pwd pw psk";
const HARMLESS_WORDS: &str = "bypass compass";
/// What may stand before `key` in one word. `monkey` is no key.
const KEY_BEGINNINGS: &str = "api priv private secret access auth license ssh tls ssl master signing shared";
/// A name that ends in one of these describes a secret and holds none, as in `password_file`.
const DESCRIPTIONS: &str = "file filename path dir directory folder name id type size length bit ttl url uri port \
    host user username login owner group mode method algorithm format policy timeout lifetime expiry age day count \
    version enabled checking authentication encryption provider backend command";
/// So does a name that begins with one of these, as in `num_tokens`.
const QUANTITIES: &str = "num max min";
/// A key with one of these in its name is for everybody.
const PUBLIC: &str = "pub public authorized";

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

/// What a name says of its value.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Hint {
    None,
    /// A key, unless the value is a path or a public key.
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
        Some(before) if before.is_empty() || is_among(KEY_BEGINNINGS, before) => Hint::Key,
        _ => Hint::None,
    }
}

fn is_description(words: &[String]) -> bool {
    words.last().is_some_and(|word| is_among(DESCRIPTIONS, word))
        || words.first().is_some_and(|word| is_among(QUANTITIES, word))
}

fn hint_of_words(words: &[String]) -> Hint {
    match words.iter().map(|word| hint_of_word(word)).max() {
        _ if is_description(words) => Hint::None,
        Some(Hint::Key) if words.iter().any(|word| is_among(PUBLIC, word)) => Hint::None,
        hint => hint.unwrap_or(Hint::None),
    }
}

/// Whether a whole text is a secret, given what its name says.
fn is_secret(hint: Hint, text: &str) -> bool {
    let is_switch = || ["yes", "no", "true", "false", "none"].contains(&text.to_lowercase().as_str());
    // Base64 may begin with a slash too, but it has capitals and no dots.
    let is_path = || {
        ["/", "~/", "./", "../"].iter().any(|it| text.starts_with(it))
            && !text.contains(['\n', '=', '+'])
            && (text.contains('.') || !text.contains(char::is_uppercase))
    };
    let is_public = || {
        ["ssh-", "ecdsa-", "http://", "https://"]
            .iter()
            .any(|it| text.starts_with(it))
    };
    let is_hash = || {
        let schemes = ["$1$", "$2a$", "$2b$", "$2y$", "$5$", "$6$", "$y$", "$argon2"];
        schemes.iter().any(|it| text.starts_with(it)) && text.len() > 20
    };
    match hint {
        _ if text.trim().is_empty() => false,
        _ if text.contains("PRIVATE KEY-----") || text.contains("$ANSIBLE_VAULT") || is_hash() => true,
        Hint::None => false,
        Hint::Key => !is_switch() && !is_path() && !is_public(),
        Hint::Password => !is_switch(),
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
            Value::Number(number) if hint > Hint::None => found.push(number.to_string()),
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
        let cases: [(&str, &str, &[&str]); 26] = [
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
