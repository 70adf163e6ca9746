const { execFile } = require('node:child_process');
const { promisify } = require('node:util');
const { commands, env, window, workspace } = require('vscode');
const { LanguageClient } = require('vscode-languageclient/node');

let client;
/** Ends when the last start or restart has. */
let ready;

exports.activate = ({ subscriptions }) => {
  const outputChannel = window.createOutputChannel('quorate', { log: true });
  const files = workspace.createFileSystemWatcher('**/*.{toml,runbook}');
  const options = {
    documentSelector: [{ language: 'quorate' }],
    outputChannel,
    synchronize: { fileEvents: files },
    initializationOptions: { terminal: true },
  };
  const restart = workspace.onDidChangeConfiguration((change) => {
    if (change.affectsConfiguration('quorate')) {
      ready = ready.then(stop).then(() => start(options));
    }
  });
  const terminal = commands.registerCommand('quorate.terminal', startInTerminal);
  subscriptions.push(outputChannel, files, restart, terminal);
  ready = start(options);
  return ready;
};

exports.deactivate = () => ready?.then(stop);

async function start(options) {
  const settings = workspace.getConfiguration('quorate');
  const command = settings.get('path');
  const inventory = settings.get('inventory');
  const place = findPlace();
  try {
    // The client would only say that there is no connection.
    await promisify(execFile)(command, ['lsp', '--help'], place);
  } catch (error) {
    askForPath(`"${command} lsp" does not start. Install quorate, or correct the setting "quorate.path". (${error.message})`);
    return;
  }
  const args = inventory ? ['lsp', '-i', inventory] : ['lsp'];
  client = new LanguageClient('quorate', 'quorate', { command, args, options: place }, options);
  // It shows its errors itself.
  await client.start().catch(() => {});
}

/** Where the program runs: relative paths in its settings start there. */
function findPlace() {
  const folder = workspace.workspaceFolders?.find(({ uri }) => uri.scheme === 'file');
  return { cwd: folder?.uri.fsPath };
}

/** Runs `quorate plan FILE` or `quorate rehearse FILE`, for the lens above a runbook. */
async function startInTerminal(...words) {
  const [subcommand, file] = words;
  // The program reads what is on disk.
  await workspace.textDocuments.find(({ uri }) => uri.fsPath === file)?.save();
  const program = workspace.getConfiguration('quorate').get('path');
  // A terminal closes with its program. The words are arguments, so no shell reads the name of the file.
  const script = '"$@"; printf "\\n%s" "Press Enter to close this terminal."; read -r _';
  const terminal = window.createTerminal({
    name: `quorate ${subcommand}`,
    shellPath: '/bin/sh',
    shellArgs: ['-c', script, 'sh', program, ...words],
    ...findPlace(),
  });
  terminal.show();
}

async function stop() {
  if (client?.isRunning()) {
    await client.stop().catch(() => {});
  }
}

async function askForPath(problem) {
  const open = 'Open Settings';
  if ((await window.showErrorMessage(problem, open)) === open) {
    // The program is on the machine that the files are on.
    const settings = env.remoteName ? 'openRemoteSettings' : 'openSettings';
    commands.executeCommand(`workbench.action.${settings}`, { query: 'quorate.path' });
  }
}
