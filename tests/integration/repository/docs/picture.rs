//! Draws a terminal's screen as an SVG picture.

use vt100::{Color, Screen};

/// Longer lines wrap, so that the picture stays readable at the width of a README.
const COLUMNS: usize = 104;
const CELL_WIDTH: usize = 8;
const LINE_HEIGHT: usize = 19;
const MARGIN: usize = 16;
const BACKGROUND: &str = "#1e1e1e";
const FOREGROUND: &str = "#dddddd";
const DIM: &str = "#999999";
/// The eight colours of ANSI. Their bright forms look the same here.
const PALETTE: [&str; 8] = [
    DIM, "#f47067", "#57c785", "#e0c060", "#6cb6ff", "#dcbdfb", "#56d4dd", FOREGROUND,
];

#[derive(Clone, Copy, PartialEq)]
struct Style {
    colour: &'static str,
    is_bold: bool,
}

#[derive(Clone, Copy)]
struct Letter {
    sign: char,
    style: Style,
}

const BLANK: Letter = Letter {
    sign: ' ',
    style: Style {
        colour: FOREGROUND,
        is_bold: false,
    },
};

/// The picture of a command line and the screen that it left.
pub fn draw(command: &str, screen: &Screen) -> String {
    let mut rows = vec![command.chars().map(|sign| Letter { sign, ..BLANK }).collect()];
    rows.extend((0..screen.size().0.get()).map(|row| read_row(screen, row)));
    while rows.pop_if(|row| row.is_empty()).is_some() {}
    let lines: Vec<Vec<Letter>> = rows.into_iter().flat_map(wrap).collect();
    let width = COLUMNS * CELL_WIDTH + 2 * MARGIN;
    let height = lines.len() * LINE_HEIGHT + 2 * MARGIN;
    let texts: String = (1..)
        .zip(&lines)
        .map(|(number, line)| draw_line(number, line))
        .collect();
    format!(
        "<svg xmlns=\"http://www.w3.org/2000/svg\" width=\"{width}\" height=\"{height}\" \
         viewBox=\"0 0 {width} {height}\" font-family=\"Menlo, Consolas, DejaVu Sans Mono, monospace\" \
         font-size=\"13\">\n\
         <rect width=\"{width}\" height=\"{height}\" rx=\"6\" fill=\"{BACKGROUND}\"/>\n{texts}</svg>\n"
    )
}

fn read_row(screen: &Screen, row: u16) -> Vec<Letter> {
    let cells = (0..).map_while(|column| screen.cell(row, column));
    let mut letters: Vec<Letter> = cells
        .map(|cell| Letter {
            sign: cell.contents().chars().next().unwrap_or(' '),
            style: Style {
                colour: match cell.fgcolor() {
                    Color::Idx(index @ 0..16) => PALETTE[usize::from(index % 8)],
                    _ if cell.dim() => DIM,
                    _ => FOREGROUND,
                },
                is_bold: cell.bold(),
            },
        })
        .collect();
    while letters.pop_if(|letter| letter.sign == ' ').is_some() {}
    letters
}

/// Breaks a row between words. Its later lines are indented below the first.
fn wrap(mut rest: Vec<Letter>) -> Vec<Vec<Letter>> {
    let blanks = rest.iter().take_while(|letter| letter.sign == ' ').count();
    let indent = (blanks + 2).min(COLUMNS / 2);
    let mut lines = Vec::new();
    while rest.len() > COLUMNS {
        let blank = (indent..COLUMNS).rfind(|place| rest[*place].sign == ' ');
        let tail = rest.split_off(blank.map_or(COLUMNS, |place| place + 1));
        lines.push(rest);
        rest = [vec![BLANK; indent], tail].concat();
    }
    lines.push(rest);
    lines
}

fn draw_line(number: usize, line: &[Letter]) -> String {
    let spans: String = line
        .chunk_by(|left, right| left.style == right.style)
        .map(|span| {
            let Style { colour, is_bold } = span[0].style;
            let weight = if is_bold { " font-weight=\"bold\"" } else { "" };
            let text: String = span.iter().map(|letter| letter.sign).collect();
            let text = text
                .replace('&', "&amp;")
                .replace('<', "&lt;")
                .replace('>', "&gt;");
            format!("<tspan fill=\"{colour}\"{weight}>{text}</tspan>")
        })
        .collect();
    let baseline = MARGIN + number * LINE_HEIGHT - 5;
    format!("<text x=\"{MARGIN}\" y=\"{baseline}\" xml:space=\"preserve\">{spans}</text>\n")
}
