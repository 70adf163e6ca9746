# Prints one JSON text as a value, its first character saying what it is.

# Hides the characters that part cells and items.
def esc:
  split("\u001b") | join("\u001be")
  | split("\u001e") | join("\u001br")
  | split("\u001f") | join("\u001bu");

# The keys that an object has in several spellings, in lower case.
def clashes:
  keys | map(ascii_downcase) | group_by(.) | map(select(length > 1)[0]);

# Whether digits fit into 64 bits.
def is_whole:
  test("^(0|-?[1-9][0-9]*)$") and
  (. == "-9223372036854775808" or (ltrimstr("-") | length < 19 or (length == 19 and . <= "9223372036854775807")));

# The columns of all rows, each once; those of several kinds may hold anything.
def all_columns:
  reduce .[] as $column ([];
    (map(.name) | index([$column.name])) as $at
    | if $at == null then . + [$column]
      elif .[$at].shape != $column.shape then .[$at] += {kind: "*", shape: "*"}
      else . end);

def header:
  map((.name | esc) + ":" + .kind) | join("\u001f");

# What tells the kinds of two values apart: of rows and tables, also their columns.
def shape_of(tag):
  tag + "(" + (map(.name + ":" + .shape) | join("\u001f")) + ")";

def plain(kind; text):
  {kind: kind, shape: kind, text: text};

# A number, given as it is written.
def number:
  if is_whole then plain("i"; "i" + .)
  elif test("^-?(0|[1-9][0-9]*)([.][0-9]+)?([eE][-+]?[0-9]+)?$") then plain("f"; "f" + .)
  else error("invalid number") end;

# A value as its kind and its text; a row also as its columns and cells.
# Keys become lower case, except for those among `$kept`.
def convert($kept):
  if type == "null" then plain("*"; "?it is null")
  elif type == "boolean" then plain("b"; if . then "byes" else "bno" end)
  elif type == "string" then
    if startswith("quorate:number:") then ltrimstr("quorate:number:") | number else plain("t"; "t" + .) end
  elif type == "number" then tostring | number
  elif type == "object" then
    . as $fields
    | [keys[] | $fields[.] | convert(null)] as $cells
    | ($kept // clashes) as $kept
    | (keys | map(ascii_downcase as $lower | if any($kept[]; . == $lower) then . else $lower end)) as $names
    | [range($names | length) | {name: $names[.]} + $cells[.]]
    | {kind: "R", shape: shape_of("R"), columns: .,
       text: ("R" + header + "\u001e" + (map(.text | esc) | join("\u001f")))}
  elif length > 0 and all(.[]; type == "object") then
    (map(clashes[]) | unique) as $kept
    | map(convert($kept)) as $rows
    | ($rows | map(.columns[]) | all_columns) as $columns
    | [$rows[] | . as $row | [$columns[] | .name as $name
        | (first($row.columns[] | select(.name == $name) | .text)
          // "?\u001dthis object has no `\($name)`") | esc] | "\u001e" + join("\u001f")]
    | {kind: "T", shape: ($columns | shape_of("T")),
       text: ("T\u001e" + ($columns | header) + join(""))}
  else
    map(convert(null))
    | {kind: ("L" + (.[0].kind // "*")), shape: ("L" + (.[0].shape // "*")),
       text: ("L" + (map("\u001e" + (.text | esc)) | join("")))}
  end;

if length == 1 then .[0] | convert(null) | .text
elif length == 0 then error("empty input")
else error("there is more than one value in it")
end
