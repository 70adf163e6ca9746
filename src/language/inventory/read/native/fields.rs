//! Reads a table with fixed keys into a struct. An error points at its key or value, and suggests the key that was meant.

use std::fmt;
use std::ops::{Range, RangeInclusive};
use std::time::Duration;

use serde::Deserialize;
use serde::de::value::MapAccessDeserializer;
use serde::de::{
    self, DeserializeOwned, DeserializeSeed, Deserializer, IntoDeserializer, MapAccess, SeqAccess, Visitor,
};
use toml::Spanned;
use toml::de::{DeString, DeTable, DeValue, ValueDeserializer};

use super::{File, Value};
use crate::inventory::InventoryError;
use crate::messages;

impl<'a> File<'a> {
    /// Every field of `T` must be optional. `place` names the table in an error: `a service`.
    pub(super) fn read_fields<T: DeserializeOwned>(
        &self,
        table: &DeTable<'a>,
        place: &str,
    ) -> Result<T, InventoryError> {
        let mut entries = Entries {
            left: table.iter(),
            current: None,
        };
        T::deserialize(MapAccessDeserializer::new(&mut entries)).map_err(|misfit| {
            let (key, value) = entries.current.expect("only an entry can be wrong");
            match misfit {
                Misfit::UnknownKey(known) => self.unknown_key(key, place, known),
                Misfit::Wanted(wanted) => self.wrong_value(value, &format!("`{key}`"), &wanted),
            }
        })
    }

    /// For a key that the user has named, such as a group.
    pub(super) fn read_texts(&self, value: &Value<'a>, what: &str) -> Result<Texts, InventoryError> {
        Texts::deserialize(ValueDeserializer::from(value.clone()))
            .map_err(|error| self.wrong_value(value, what, error.message()))
    }
}

#[derive(Debug, thiserror::Error)]
enum Misfit {
    #[error("an unknown key")]
    UnknownKey(&'static [&'static str]),
    /// What the key takes. The types below say that as their error.
    #[error("{0}")]
    Wanted(String),
}

impl de::Error for Misfit {
    fn custom<T: fmt::Display>(wanted: T) -> Misfit {
        Misfit::Wanted(wanted.to_string())
    }

    fn unknown_field(_: &str, known: &'static [&'static str]) -> Misfit {
        Misfit::UnknownKey(known)
    }
}

struct Entries<'t, 'a> {
    left: toml::map::Iter<'t, Spanned<DeString<'a>>, Spanned<DeValue<'a>>>,
    current: Option<(&'t Spanned<DeString<'a>>, &'t Value<'a>)>,
}

impl<'a> MapAccess<'a> for Entries<'_, 'a> {
    type Error = Misfit;

    fn next_key_seed<K: DeserializeSeed<'a>>(&mut self, seed: K) -> Result<Option<K::Value>, Misfit> {
        self.current = self.left.next();
        self.current
            .map(|(key, _)| seed.deserialize(key.get_ref().as_ref().into_deserializer()))
            .transpose()
    }

    fn next_value_seed<V: DeserializeSeed<'a>>(&mut self, seed: V) -> Result<V::Value, Misfit> {
        let (_, value) = self.current.expect("serde asks for the key first");
        seed.deserialize(ValueDeserializer::from(value.clone()))
            .map_err(|error| Misfit::Wanted(error.message().to_owned()))
    }
}

/// A table that has a reader of its own.
pub(super) struct Section;

impl<'de> Deserialize<'de> for Section {
    fn deserialize<D: Deserializer<'de>>(_: D) -> Result<Section, D::Error> {
        Ok(Section)
    }
}

pub(super) struct Text {
    pub text: String,
    pub at: Range<usize>,
}

impl Text {
    /// A number with `s`, `m` or `h`; `None` unless its seconds are within `allowed`.
    pub fn duration(&self, allowed: RangeInclusive<u64>) -> Option<Duration> {
        let (number, factor) = [('h', 3600), ('m', 60), ('s', 1)]
            .into_iter()
            .find_map(|(unit, factor)| Some((self.text.strip_suffix(unit)?, factor)))
            .unwrap_or((&self.text, 1));
        let seconds = number.parse::<u64>().ok()?.saturating_mul(factor);
        allowed.contains(&seconds).then(|| Duration::from_secs(seconds))
    }
}

impl<'de> Deserialize<'de> for Text {
    fn deserialize<D: Deserializer<'de>>(value: D) -> Result<Text, D::Error> {
        let text = Spanned::<String>::deserialize(value).map_err(|_| de::Error::custom("text in quotes"))?;
        Ok(Text {
            at: text.span(),
            text: text.into_inner(),
        })
    }
}

/// One text, or a list of them.
pub(super) struct Texts {
    pub items: Vec<Text>,
    pub at: Range<usize>,
}

impl Texts {
    pub fn into_strings(self) -> impl Iterator<Item = String> {
        self.items.into_iter().map(|item| item.text)
    }
}

impl<'de> Deserialize<'de> for Texts {
    fn deserialize<D: Deserializer<'de>>(value: D) -> Result<Texts, D::Error> {
        let written = Spanned::<OneOrList>::deserialize(value)
            .map_err(|_| de::Error::custom(messages::text_or_texts()))?;
        let at = written.span();
        let items = match written.into_inner() {
            OneOrList::One(text) => vec![Text { text, at: at.clone() }],
            OneOrList::List(items) => items,
        };
        Ok(Texts { items, at })
    }
}

/// `#[serde(untagged)]` would lose the places of the items.
enum OneOrList {
    One(String),
    List(Vec<Text>),
}

impl<'de> Deserialize<'de> for OneOrList {
    fn deserialize<D: Deserializer<'de>>(value: D) -> Result<OneOrList, D::Error> {
        value.deserialize_any(OneOrListVisitor)
    }
}

struct OneOrListVisitor;

impl<'de> Visitor<'de> for OneOrListVisitor {
    type Value = OneOrList;

    fn expecting(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        out.write_str(messages::text_or_texts())
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<OneOrList, E> {
        Ok(OneOrList::One(text.to_owned()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, items: A) -> Result<OneOrList, A::Error> {
        Vec::deserialize(de::value::SeqAccessDeserializer::new(items)).map(OneOrList::List)
    }
}
