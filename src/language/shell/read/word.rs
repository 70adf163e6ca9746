//! All that a word of a command may be.

use shuck_ast::{
    BourneParameterExpansion, ParameterExpansion, ParameterOp, Word as Written, WordPart, WordPartNode,
};

use super::{Reader, Simple, literal_text};
use crate::shell::letters::find_look_alike;
use crate::shell::{UNKNOWN, Word, is_mark};

/// Most things that one word may be; of more, nothing is known.
pub(super) const MOST_CHOICES: usize = 10_000;

impl Reader<'_> {
    /// All that a word may be; the commands whose output is in it go to `fed_by`.
    pub(super) fn word(&mut self, word: &Written, source: &str, fed_by: &mut Vec<usize>) -> Word {
        let mut choices = vec![String::new()];
        self.parts(&word.parts, source, false, &mut choices, fed_by);
        choices
    }

    fn parts(
        &mut self,
        parts: &[WordPartNode],
        source: &str,
        is_quoted: bool,
        choices: &mut Word,
        fed_by: &mut Vec<usize>,
    ) {
        for part in parts {
            match &part.kind {
                WordPart::Literal(literal) => {
                    let text = literal.as_str(source, part.span);
                    if !is_quoted {
                        let at = self
                            .within
                            .as_ref()
                            .map_or(part.span.start.offset(), |within| within.start);
                        self.look_alikes.extend(find_look_alike(text, at));
                    }
                    self.append(choices, &literal_text(literal, source, part.span, is_quoted));
                }
                WordPart::SingleQuoted { value, .. } => self.append(choices, value.slice(source)),
                WordPart::DoubleQuoted { parts, .. } => self.parts(parts, source, true, choices, fed_by),
                WordPart::Variable(name) => self.variable(name.as_str(), choices, fed_by),
                WordPart::Parameter(parameter) => self.parameter(parameter, source, choices, fed_by),
                WordPart::CommandSubstitution { body, .. } | WordPart::ProcessSubstitution { body, .. } => {
                    let first = self.commands.len();
                    let folder = self.folder.clone();
                    self.sequence(body, source, &[]);
                    self.folder = folder;
                    fed_by.extend(first..self.commands.len());
                    match located_program(&self.commands[first..]) {
                        Some(text) => choices.iter_mut().for_each(|choice| choice.push_str(&text)),
                        None => self.append_unknown(choices),
                    }
                }
                _ => self.append_unknown(choices),
            }
        }
    }

    /// `${name}` and `${name:-otherwise}`.
    fn parameter(
        &mut self,
        parameter: &ParameterExpansion,
        source: &str,
        choices: &mut Word,
        fed_by: &mut Vec<usize>,
    ) {
        match parameter.bourne() {
            Some(BourneParameterExpansion::Access { reference }) => {
                self.variable(reference.name.as_str(), choices, fed_by);
            }
            Some(BourneParameterExpansion::Operation {
                operator,
                operand_word_ast: Some(otherwise),
                ..
            }) if matches!(**operator, ParameterOp::UseDefault | ParameterOp::AssignDefault) => {
                let otherwise = self.word(otherwise, source, fed_by);
                append_one_of(choices, &otherwise);
            }
            _ => self.append_unknown(choices),
        }
    }

    fn variable(&self, name: &str, choices: &mut Word, fed_by: &mut Vec<usize>) {
        let known = self.names.get(name);
        fed_by.extend(known.iter().flat_map(|known| &known.fed_by));
        match known.filter(|known| !known.texts.is_empty()) {
            Some(known) => append_one_of(choices, &known.texts),
            // Whichever shell that is, it reads its program again.
            None if matches!(name, "SHELL" | "BASH") => self.append(choices, &format!("{UNKNOWN}/bash")),
            None => self.append_unknown(choices),
        }
    }

    fn append_unknown(&self, choices: &mut Word) {
        choices.iter_mut().for_each(|choice| choice.push(UNKNOWN));
    }

    /// Appends a text; a mark in it is all that its value may be.
    pub(super) fn append(&self, choices: &mut Word, text: &str) {
        for piece in text.split_inclusive(is_mark) {
            let mark = piece.chars().next_back().filter(|last| is_mark(*last));
            match mark.and_then(|mark| Some((mark, self.values.value(mark)?))) {
                Some((mark, known)) => {
                    let before = &piece[..piece.len() - mark.len_utf8()];
                    choices.iter_mut().for_each(|choice| choice.push_str(before));
                    append_one_of(choices, known);
                }
                None => choices.iter_mut().for_each(|choice| choice.push_str(piece)),
            }
        }
    }
}

/// What `$(command -v bash)` prints: that name in some folder.
fn located_program(commands: &[Simple]) -> Option<String> {
    let [command] = commands else { return None };
    match Vec::from_iter(command.words.iter().map(|it| it[0].as_str()))[..] {
        ["which", name] | ["command", "-v", name] | ["type", "-p" | "-P", name]
            if !name.contains(is_mark) =>
        {
            Some(format!("{UNKNOWN}/{name}"))
        }
        _ => None,
    }
}

fn append_one_of(choices: &mut Word, known: &[String]) {
    if choices.len().saturating_mul(known.len()) > MOST_CHOICES {
        choices.iter_mut().for_each(|choice| choice.push(UNKNOWN));
        return;
    }
    if let [one] = known {
        choices.iter_mut().for_each(|choice| choice.push_str(one));
        return;
    }
    let both = |choice: &String| {
        known
            .iter()
            .map(|word| format!("{choice}{word}"))
            .collect::<Vec<_>>()
    };
    *choices = choices.iter().flat_map(both).collect();
}
