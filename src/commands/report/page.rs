//! A runbook as a page for people: what it is for, what it needs, what it does, and what to do when it stops.

use pulldown_cmark::{Event, Options, Parser, Tag, html};

use super::neutralise_text;
use super::show::{escape_markdown, wrap_html, write_fenced};
use crate::check::ParameterDefinition;
use crate::evaluate::describe;
use crate::plan::{Plan, Step, StepKind};
use crate::preview::{Obstacles, PreviewContext, explain_plan, write_preview};
use crate::syntax::{page_code, split_comment};
use crate::value::quote;

const WHEN_IT_STOPS: &str = "\
| the run ended because | then |
|---|---|
| a guard refused, or a step failed | fix the cause that the message names, and continue with `quorate resume` |
| a node did not answer, or the outcome of a step is unknown | continue with `quorate resume`: it finds out what was done, and asks you if it cannot |
| somebody answered no or later, or pressed Ctrl-C | continue with `quorate resume` |
| the cluster is locked | talk to the person whom the message names |

`quorate resume` does not repeat completed steps. `quorate show` lists what was done and what remains.
";

/// The same for a runbook with an `undo` outside any `on`.
const WHEN_IT_STOPS_AND_UNDOES: &str = "\
This runbook has an `undo` that rolls the whole run back. Once that `undo` has run, the run cannot be resumed.

| the run ended because | then |
|---|---|
| a guard refused, a step failed, a node did not answer, or somebody answered no or pressed Ctrl-C | fix the cause; if the `undo` has run, start the runbook again with `quorate run`, otherwise continue with `quorate resume` |
| somebody answered later, or quorate was killed | continue with `quorate resume` |
| the cluster is locked | talk to the person whom the message names |

The report ends with a `quorate resume` command only if the run can be resumed. `quorate show` lists what was done and what remains.
";

/// What a page is written from.
pub struct RunbookPage<'p> {
    /// What `quorate run` finds the runbook by.
    pub name: &'p str,
    /// The text of the runbook.
    pub text: &'p str,
    /// Its plan, on the cluster that the next field describes.
    pub plan: &'p Plan,
    /// The cluster, in words.
    pub cluster: &'p str,
}

/// Writes a runbook as a Markdown page, which is a runbook with the same steps.
pub fn write_page(about: &RunbookPage<'_>) -> String {
    let text = about.text.replace("\r\n", "\n");
    let (comment, code) = split_comment(&text);
    let code = format!("{}\n", code.trim());
    let page = compose(
        about,
        &escape_blocks(&neutralise_text(&comment.join("\n"))),
        &code,
    );
    if page_code(&page) == code {
        return page;
    }
    // The comment has blocks of its own, which would be carried out.
    let comment: Vec<String> = comment.iter().map(|line| escape_markdown(line)).collect();
    compose(about, &comment.join("\n"), &code)
}

fn compose(about: &RunbookPage<'_>, comment: &str, code: &str) -> String {
    let program = &about.plan.program;
    let (items, obstacles) = explain_plan(about.plan, PreviewContext::default());
    let title = escape_markdown(program.title.as_deref().unwrap_or(about.name));
    let settings = program.parameters.iter().filter(|it| it.default.is_none());
    let settings = settings.map(|it| match it.kind {
        // Other users could read it in the process list.
        crate::value::Type::Secret => format!(" --set {}=@FILE", it.name),
        _ => format!(" --set {}={}", it.name, it.name.to_uppercase()),
    });
    let command = format!(
        "quorate run {}{}",
        quote(about.name),
        settings.collect::<String>()
    );
    let when_it_stops = match undoes_whole_run(&about.plan.steps) {
        true => WHEN_IT_STOPS_AND_UNDOES,
        false => WHEN_IT_STOPS,
    };
    let parts = [
        format!("# {title}"),
        comment.to_owned(),
        write_fenced("sh", &neutralise_text(&command)),
        write_parameters(&program.parameters),
        "This is the runbook:".to_owned(),
        write_fenced("quorate", code),
        write_guards(&obstacles),
        format!(
            "## Plan\n\nThis is the plan for {}. `$name` stands for a parameter or a value measured at run time.",
            escape_markdown(about.cluster)
        ),
        write_fenced("sh", &write_preview(&items)),
        format!("## When it stops\n\n{when_it_stops}"),
        write_reasons(&obstacles, about.plan),
    ];
    let parts = parts.iter().map(|part| part.trim_end());
    let parts: Vec<&str> = parts.filter(|part| !part.is_empty()).collect();
    parts.join("\n\n") + "\n"
}

/// Whether there is an `undo` outside any `on`; a resume refuses a run that has ended with one.
fn undoes_whole_run(steps: &[Step]) -> bool {
    steps.iter().any(|step| match &step.kind {
        StepKind::Undo(..) => true,
        StepKind::On(_) => false,
        kind => kind.bodies().into_iter().any(undoes_whole_run),
    })
}

fn write_parameters(parameters: &[ParameterDefinition]) -> String {
    // A bar would end the cell, also in code.
    let code = |text: &str| match text.contains(['`', '|', '\n']) || neutralise_text(text) != text {
        true => escape_markdown(text),
        false => format!("`{text}`"),
    };
    let rows = parameters.iter().map(|parameter| {
        let default = parameter.default.as_ref();
        let default = default.map(|value| code(&describe(&value.node)));
        let says = parameter.says.as_deref().map(escape_markdown);
        format!(
            "| {} | {} | {} | {} |\n",
            code(&parameter.name),
            says.unwrap_or_default(),
            code(&parameter.kind.to_string()),
            default.unwrap_or_else(|| "required".to_owned())
        )
    });
    let rows: String = rows.collect();
    match rows.is_empty() {
        true => rows,
        false => format!("| parameter | description | type | default |\n|---|---|---|---|\n{rows}"),
    }
}

fn write_guards(obstacles: &Obstacles) -> String {
    let rows = obstacles.guards.iter();
    let rows = rows.map(|(name, about)| {
        format!(
            "* `{name}`: {}\n",
            escape_blocks(&neutralise_text(about).replace('\n', " "))
        )
    });
    let rows: String = rows.collect();
    match rows.is_empty() {
        true => rows,
        false => format!(
            "## Guards\n\nThe plan shows where the run waits for these guards, and where it stops if one does not hold:\n\n{rows}"
        ),
    }
}

fn write_reasons(obstacles: &Obstacles, plan: &Plan) -> String {
    let mut written = String::new();
    if crate::plan::steps_within(&plan.steps).any(|step| matches!(step.kind, StepKind::Undo(..))) {
        written.push_str("After a failure, quorate runs the rollback steps that the plan lists.\n\n");
    }
    if !obstacles.reasons.is_empty() {
        written.push_str("The runbook can stop with these messages:\n\n");
        for reason in &obstacles.reasons {
            written.push_str(&format!("* {}\n", escape_markdown(reason)));
        }
    }
    written
}

/// Blocks are written `< … >`, which Markdown takes for HTML outside of code.
pub fn escape_blocks(text: &str) -> String {
    // Only Markdown knows which backticks make code. With `<` in place it would find HTML instead.
    let masked = text.replace('<', "x");
    let is_code = |event: &Event<'_>| matches!(event, Event::Code(_) | Event::Start(Tag::CodeBlock(_)));
    let code: Vec<_> = Parser::new(&masked)
        .into_offset_iter()
        .filter(|(event, _)| is_code(event))
        .collect();
    let mut escaped = String::with_capacity(text.len());
    for (at, letter) in text.char_indices() {
        if letter == '<' && !code.iter().any(|(_, range)| range.contains(&at)) {
            escaped.push('\\');
        }
        escaped.push(letter);
    }
    escaped
}

/// Writes a Markdown page as one page of HTML that needs no other file. Marks of HTML in it are text.
pub fn render_page(title: &str, page: &str) -> String {
    let events = Parser::new_ext(page, Options::ENABLE_TABLES | Options::ENABLE_STRIKETHROUGH);
    let events = events.map(|event| match event {
        Event::Html(text) | Event::InlineHtml(text) => Event::Text(text),
        event => event,
    });
    let mut body = String::new();
    html::push_html(&mut body, events);
    wrap_html(title, &neutralise_text(&body))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn marks_of_html_are_text() {
        let page = render_page("a", "# a\n\n<script>alert(1)</script>\n\nb <i>c</i>\n");
        assert!(page.contains("&lt;script&gt;alert(1)&lt;/script&gt;"), "{page}");
        assert!(page.contains("<p>b &lt;i&gt;c&lt;/i&gt;</p>"), "{page}");
    }
}
