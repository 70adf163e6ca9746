//! The children of each node of a parsed command: its words, blocks and substitutions.

use std::ops::Range;

use shuck_ast::{
    ArrayElem, Assignment, AssignmentValue, BinaryOp, BourneParameterExpansion, BuiltinCommand, Command,
    CommandSubstitutionSyntax, CompoundCommand, ConditionalExpr, DeclOperand, Heredoc, HeredocBodyPart,
    ParameterExpansion, Pattern, PatternPart, RedirectTarget, Span, Stmt, StmtSeq, Word, WordPart,
    WordPartNode,
};

use super::behind::{WrappedCommand, behind, own_name};

/// What a word is to its statement.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum WordRole {
    Name,
    Argument,
    /// What follows the `=` of an assignment.
    Assigned,
    /// The file of a redirection.
    Target,
    /// In the head of a block, or in an array.
    Other,
}

/// `$( )`, backticks or `<( )`.
pub(super) struct Substitution<'t> {
    pub body: &'t StmtSeq,
    pub at: Range<usize>,
    pub has_backticks: bool,
}

pub(super) fn range(span: Span) -> Range<usize> {
    span.start.offset()..span.end.offset()
}

pub(super) fn is_pipe(operator: BinaryOp) -> bool {
    matches!(operator, BinaryOp::Pipe | BinaryOp::PipeAll)
}

/// The name of a simple command without its folder, if it is written out. An assignment has an empty one.
pub(super) fn program_name(statement: &Stmt, source: &str) -> Option<String> {
    let Command::Simple(simple) = &statement.command else {
        return None;
    };
    // A backslash before the name only keeps an alias away.
    let name = simple.name.try_static_text(source)?;
    Some(own_name(name.trim_start_matches('\\')).to_owned())
}

/// The arguments of a simple command as they are written.
pub(super) fn written_arguments<'s>(statement: &Stmt, source: &'s str) -> Vec<&'s str> {
    match &statement.command {
        Command::Simple(simple) => simple.args.iter().map(|it| it.span.slice(source)).collect(),
        _ => Vec::new(),
    }
}

/// Whether a group of short options among the arguments has this letter.
pub(super) fn has_option(arguments: &[&str], letter: char) -> bool {
    let mut groups = arguments.iter().filter_map(|it| it.strip_prefix('-'));
    groups.any(|it| !it.starts_with('-') && it.contains(letter))
}

pub(super) fn assignments(statement: &Stmt) -> Vec<&Assignment> {
    match &statement.command {
        Command::Simple(simple) => simple.assignments.iter().collect(),
        Command::Decl(declared) => {
            let operands = declared.operands.iter().filter_map(|operand| match operand {
                DeclOperand::Assignment(assignment) => Some(assignment),
                _ => None,
            });
            declared.assignments.iter().chain(operands).collect()
        }
        _ => Vec::new(),
    }
}

/// A statement's own words, without those of its blocks.
pub(super) fn words(statement: &Stmt) -> Vec<(WordRole, &Word)> {
    let (mut found, mut others) = (Vec::new(), Vec::new());
    for assignment in assignments(statement) {
        match &assignment.value {
            AssignmentValue::Scalar(word) => found.push((WordRole::Assigned, word)),
            AssignmentValue::Compound(array) => others.extend(array.elements.iter().map(|item| match item {
                ArrayElem::Sequential(value)
                | ArrayElem::Keyed { value, .. }
                | ArrayElem::KeyedAppend { value, .. } => &value.word,
            })),
        }
    }
    match &statement.command {
        Command::Simple(simple) => {
            found.push((WordRole::Name, &simple.name));
            found.extend(simple.args.iter().map(|word| (WordRole::Argument, word)));
        }
        Command::Decl(declared) => {
            for operand in &declared.operands {
                if let DeclOperand::Flag(word) | DeclOperand::Dynamic(word) = operand {
                    others.push(word);
                }
            }
        }
        Command::Builtin(BuiltinCommand::Exit(exit)) => others.extend(&exit.code),
        Command::Builtin(BuiltinCommand::Return(end)) => others.extend(&end.code),
        Command::Compound(CompoundCommand::For(turns)) => others.extend(turns.words.iter().flatten()),
        Command::Compound(CompoundCommand::Select(turns)) => others.extend(&turns.words),
        Command::Compound(CompoundCommand::Case(case)) => others.push(&case.word),
        Command::Compound(CompoundCommand::Conditional(test)) => {
            operands(&test.expression, &mut others, &mut Vec::new());
        }
        _ => {}
    }
    for part in patterns(statement).iter().flat_map(|it| &it.parts) {
        if let PatternPart::Word(word) = &part.kind {
            others.push(word);
        }
    }
    found.extend(others.into_iter().map(|word| (WordRole::Other, word)));
    let targets = statement.redirects.iter().filter_map(|it| it.word_target());
    found.extend(targets.map(|word| (WordRole::Target, word)));
    found
}

/// The patterns of a `case` or of `[[ ]]`.
pub(super) fn patterns(statement: &Stmt) -> Vec<&Pattern> {
    let mut found = Vec::new();
    match &statement.command {
        Command::Compound(CompoundCommand::Case(case)) => {
            found.extend(case.cases.iter().flat_map(|item| &item.patterns));
        }
        Command::Compound(CompoundCommand::Conditional(test)) => {
            operands(&test.expression, &mut Vec::new(), &mut found);
        }
        _ => {}
    }
    found
}

fn operands<'t>(test: &'t ConditionalExpr, words: &mut Vec<&'t Word>, patterns: &mut Vec<&'t Pattern>) {
    match test {
        ConditionalExpr::Binary(both) => {
            operands(&both.left, words, patterns);
            operands(&both.right, words, patterns);
        }
        ConditionalExpr::Unary(one) => operands(&one.expr, words, patterns),
        ConditionalExpr::Parenthesized(one) => operands(&one.expr, words, patterns),
        ConditionalExpr::Word(word) | ConditionalExpr::Regex(word) => words.push(word),
        ConditionalExpr::Pattern(pattern) => patterns.push(pattern),
        ConditionalExpr::VarRef(_) => {}
    }
}

pub(super) fn here_documents(statement: &Stmt) -> impl Iterator<Item = &Heredoc> {
    statement.redirects.iter().filter_map(|it| match &it.target {
        RedirectTarget::Heredoc(here) => Some(&**here),
        RedirectTarget::Word(_) => None,
    })
}

/// The word after the operator of `${name:-word}`.
pub(super) fn operand(parameter: &ParameterExpansion) -> Option<&Word> {
    match parameter.bourne()? {
        BourneParameterExpansion::Operation { operand_word_ast, .. } => operand_word_ast.as_deref(),
        _ => None,
    }
}

/// The substitutions in a statement's own words and here-documents.
pub(super) fn substitutions(statement: &Stmt) -> Vec<(WordRole, Substitution<'_>)> {
    let mut all = Vec::new();
    for (role, word) in words(statement) {
        let mut found = Vec::new();
        in_parts(&word.parts, &mut found);
        all.extend(found.into_iter().map(|it| (role, it)));
    }
    let mut found = Vec::new();
    for part in here_documents(statement).flat_map(|here| &here.body.parts) {
        match &part.kind {
            HeredocBodyPart::CommandSubstitution { body, syntax } => found.push(Substitution {
                body,
                at: range(part.span),
                has_backticks: *syntax == CommandSubstitutionSyntax::Backtick,
            }),
            HeredocBodyPart::ArithmeticExpansion {
                expression_word_ast: word,
                ..
            } => in_parts(&word.parts, &mut found),
            HeredocBodyPart::Parameter(parameter) => {
                if let Some(word) = operand(parameter) {
                    in_parts(&word.parts, &mut found);
                }
            }
            HeredocBodyPart::Literal(_) | HeredocBodyPart::Variable(_) => {}
        }
    }
    all.extend(found.into_iter().map(|it| (WordRole::Other, it)));
    all
}

/// Where `(( ))`, or the head of a `for (( ))`, stands.
fn arithmetic_head(statement: &Stmt) -> Option<Range<usize>> {
    match &statement.command {
        Command::Compound(CompoundCommand::Arithmetic(it)) => Some(range(it.span)),
        Command::Compound(CompoundCommand::ArithmeticFor(it)) => {
            Some(it.left_paren_span.start.offset()..it.right_paren_span.end.offset())
        }
        _ => None,
    }
}

fn in_parts<'t>(parts: &'t [WordPartNode], found: &mut Vec<Substitution<'t>>) {
    for part in parts {
        let at = range(part.span);
        match &part.kind {
            WordPart::CommandSubstitution { body, syntax } => found.push(Substitution {
                body,
                at,
                has_backticks: *syntax == CommandSubstitutionSyntax::Backtick,
            }),
            WordPart::ProcessSubstitution { body, .. } => found.push(Substitution {
                body,
                at,
                has_backticks: false,
            }),
            WordPart::DoubleQuoted { parts, .. } => in_parts(parts, found),
            WordPart::ArithmeticExpansion {
                expression_word_ast: word,
                ..
            } => in_parts(&word.parts, found),
            WordPart::Parameter(parameter) => {
                if let Some(word) = operand(parameter) {
                    in_parts(&word.parts, found);
                }
            }
            WordPart::ParameterExpansion {
                operand_word_ast: Some(word),
                ..
            } => in_parts(&word.parts, found),
            _ => {}
        }
    }
}

/// The statements directly inside a statement, without those of its substitutions.
pub(super) fn children(statement: &Stmt) -> Vec<&Stmt> {
    let compound = match &statement.command {
        Command::Binary(binary) => return vec![&binary.left, &binary.right],
        Command::Function(function) => return vec![&function.body],
        Command::AnonymousFunction(function) => return vec![&function.body],
        Command::Simple(_) | Command::Builtin(_) | Command::Decl(_) => return Vec::new(),
        Command::Compound(compound) => compound,
    };
    let bodies: Vec<&StmtSeq> = match compound {
        CompoundCommand::If(branch) => {
            let further = branch.elif_branches.iter().flat_map(|(test, body)| [test, body]);
            let first = [&branch.condition, &branch.then_branch].into_iter();
            first.chain(further).chain(&branch.else_branch).collect()
        }
        CompoundCommand::Subshell(body) | CompoundCommand::BraceGroup(body) => vec![body],
        CompoundCommand::For(turns) => vec![&turns.body],
        CompoundCommand::Select(turns) => vec![&turns.body],
        CompoundCommand::ArithmeticFor(turns) => vec![&turns.body],
        CompoundCommand::While(turns) => vec![&turns.condition, &turns.body],
        CompoundCommand::Until(turns) => vec![&turns.condition, &turns.body],
        CompoundCommand::Case(case) => case.cases.iter().map(|item| &item.body).collect(),
        CompoundCommand::Time(time) => return time.command.as_deref().into_iter().collect(),
        CompoundCommand::Coproc(other) => return vec![&other.body],
        _ => Vec::new(),
    };
    bodies.into_iter().flat_map(StmtSeq::iter).collect()
}

/// Every statement of a text, also those in substitutions, each with whether backticks are around it.
pub(super) fn all_statements(body: &StmtSeq) -> Vec<(&Stmt, bool)> {
    let mut all = Vec::from_iter(body.iter().map(|it| (it, false)));
    let mut next = 0;
    while let Some(&(statement, in_backticks)) = all.get(next) {
        all.extend(children(statement).into_iter().map(|it| (it, in_backticks)));
        for (_, inner) in substitutions(statement) {
            all.extend(
                inner
                    .body
                    .iter()
                    .map(|it| (it, in_backticks || inner.has_backticks)),
            );
        }
        next += 1;
    }
    all
}

/// Collects the parts of a pipeline, and the places of the signs between them.
pub(super) fn flatten<'s>(statement: &'s Stmt, parts: &mut Vec<&'s Stmt>, signs: &mut Vec<usize>) {
    match &statement.command {
        Command::Binary(binary) if is_pipe(binary.op) => {
            flatten(&binary.left, parts, signs);
            signs.push(binary.op_span.start.offset());
            flatten(&binary.right, parts, signs);
        }
        _ => parts.push(statement),
    }
}

/// Whether an expansion supplies the name of the program, or the code of an `eval`.
pub(super) fn runs_computed_code(statement: &Stmt, source: &str) -> bool {
    let Command::Simple(simple) = &statement.command else {
        return false;
    };
    let name = simple.name.span.slice(source);
    if name == "eval" {
        return written_arguments(statement, source).concat().contains(['$', '`']);
    }
    name.trim_start_matches('"').starts_with('$') && !name.contains('/')
}

/// The variables that a statement's own words and here-documents expand as `$name` or `${name}`.
pub(super) fn expanded_names(statement: &Stmt) -> Vec<&str> {
    fn accessed(parameter: &ParameterExpansion) -> Option<&str> {
        match parameter.bourne()? {
            BourneParameterExpansion::Access { reference } => Some(reference.name.as_str()),
            _ => None,
        }
    }
    fn collect<'t>(parts: &'t [WordPartNode], names: &mut Vec<&'t str>) {
        for part in parts {
            match &part.kind {
                WordPart::Variable(name) => names.push(name.as_str()),
                WordPart::Parameter(parameter) => names.extend(accessed(parameter)),
                WordPart::DoubleQuoted { parts, .. } => collect(parts, names),
                _ => {}
            }
        }
    }
    let mut names = Vec::new();
    for (_, word) in words(statement) {
        collect(&word.parts, &mut names);
    }
    for part in here_documents(statement).flat_map(|it| &it.body.parts) {
        match &part.kind {
            HeredocBodyPart::Variable(name) => names.push(name.as_str()),
            HeredocBodyPart::Parameter(parameter) => names.extend(accessed(parameter)),
            _ => {}
        }
    }
    names
}

/// All that a statement has in `$(( ))` and `(( ))`.
pub(super) fn arithmetic_text(statement: &Stmt, source: &str) -> String {
    fn collect(parts: &[WordPartNode], source: &str, text: &mut String) {
        for part in parts {
            match &part.kind {
                WordPart::ArithmeticExpansion { expression, .. } => {
                    text.extend([";", expression.slice(source)])
                }
                WordPart::DoubleQuoted { parts, .. } => collect(parts, source, text),
                _ => {}
            }
        }
    }
    let head = arithmetic_head(statement).and_then(|at| source.get(at));
    let mut text = head.unwrap_or_default().to_owned();
    words(statement)
        .iter()
        .for_each(|(_, word)| collect(&word.parts, source, &mut text));
    for part in here_documents(statement).flat_map(|it| &it.body.parts) {
        if let HeredocBodyPart::ArithmeticExpansion { expression, .. } = &part.kind {
            text.extend([";", expression.slice(source)]);
        }
    }
    text
}

/// A statement and all that are inside it.
pub(super) fn with_inner(statement: &Stmt) -> Vec<&Stmt> {
    let (mut all, mut next) = (vec![statement], 0);
    while let Some(inner) = all.get(next).copied() {
        all.extend(children(inner));
        next += 1;
    }
    all
}

/// The functions that a text defines.
pub(super) fn defined_functions<'t>(body: &'t StmtSeq, source: &'t str) -> Vec<&'t str> {
    let mut found = Vec::new();
    for (statement, _) in all_statements(body) {
        if let Command::Function(function) = &statement.command {
            let names = function
                .header
                .entries
                .iter()
                .map(|it| it.word.span.slice(source));
            found.extend(names);
        }
    }
    found
}

/// What stands beside `-eq` and its like in `[[ ]]`, where bash evaluates it.
pub(super) fn numeric_operands(test: &ConditionalExpr, source: &str) -> Vec<Range<usize>> {
    match test {
        ConditionalExpr::Binary(both)
            if ["-eq", "-ne", "-gt", "-ge", "-lt", "-le"].contains(&both.op_span.slice(source)) =>
        {
            vec![range(both.left.span()), range(both.right.span())]
        }
        ConditionalExpr::Binary(both) => [&both.left, &both.right]
            .into_iter()
            .flat_map(|it| numeric_operands(it, source))
            .collect(),
        ConditionalExpr::Unary(one) => numeric_operands(&one.expr, source),
        ConditionalExpr::Parenthesized(one) => numeric_operands(&one.expr, source),
        _ => Vec::new(),
    }
}

/// The program that does the work, behind `sudo`, `nice`, `timeout` and their like. Empty if the text does not name it.
pub(super) fn wrapped_program(statement: &Stmt, source: &str) -> String {
    let Some(name) = program_name(statement, source) else {
        return String::new();
    };
    let arguments = written_arguments(statement, source)
        .into_iter()
        .map(str::to_owned);
    let mut words = Vec::from_iter(std::iter::once(name).chain(arguments).map(|word| vec![word]));
    while let Some(WrappedCommand::Words(inner)) = behind(&words).into_iter().next() {
        if inner.is_empty() || inner.len() >= words.len() {
            break;
        }
        words = inner;
    }
    own_name(&words[0][0]).to_owned()
}
