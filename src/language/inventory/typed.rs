//! The values of variables, with the types that a template sees.

/// The value of a variable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Typed {
    Null,
    Bool(bool),
    /// In decimal digits.
    Number(String),
    Text(String),
    Date(String),
    /// A text with Jinja2 in it.
    Template(String),
    List(Vec<Typed>),
    Table(Vec<(Typed, Typed)>),
    /// From a vault, or from `{ env }` and its kin.
    Secret(Box<Typed>),
    /// A secret that this command does without. The text says what it is.
    Unknown(String),
    /// A value that cannot be used. The text says what it is.
    Refused(String),
}

/// Whether Ansible takes a text for a template.
pub(crate) fn has_jinja(text: &str) -> bool {
    ["{{", "{%", "{#"].iter().any(|mark| text.contains(mark)) || text.starts_with("#jinja2:")
}

/// Why a secret has no value. The text says what it is: `encrypted, and no vault password is given`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Unread {
    /// The command contacts no host, and can do without.
    Unknown(String),
    Failed(String),
}

impl Unread {
    pub fn what(&self) -> &str {
        match self {
            Unread::Unknown(what) | Unread::Failed(what) => what,
        }
    }
}

impl From<&Unread> for Typed {
    fn from(unread: &Unread) -> Typed {
        match unread {
            Unread::Unknown(what) => Typed::Unknown(what.clone()),
            Unread::Failed(what) => Typed::Refused(what.clone()),
        }
    }
}

impl Typed {
    /// The texts in it that are secret.
    pub fn secret_texts(&self) -> Vec<&str> {
        match self {
            Typed::Secret(inner) => match &**inner {
                Typed::Text(text) | Typed::Template(text) => vec![text],
                other => other.secret_texts(),
            },
            Typed::List(items) => items.iter().flat_map(Typed::secret_texts).collect(),
            Typed::Table(entries) => entries
                .iter()
                .flat_map(|(_, value)| value.secret_texts())
                .collect(),
            _ => Vec::new(),
        }
    }

    pub fn is_table(&self) -> bool {
        match self {
            Typed::Secret(inner) => inner.is_table(),
            other => matches!(other, Typed::Table(_)),
        }
    }
}
