/** Sealgate's extension in the real Thunderbird, used as its user does. */
import { until } from '../gateway/until.ts';
import type { Reply } from './draft.ts';
import { saveScreenshot, type Thunderbird } from './thunderbird.ts';

const ACTIONS = 'thunderbird-add-in-actions.mjs';
const TIMEOUT_MS = 60_000;

interface Fields {
  readonly from?: string;
  readonly to?: string;
  readonly cc?: string;
  readonly bcc?: string;
  readonly subject?: string;
}

export interface NewMessage extends Fields, Pick<Reply, 'text' | 'technology' | 'encrypt'> {
  /** Custom header fields, as another extension would set them. */
  readonly headers?: Readonly<Record<string, string>>;
}

interface WindowState {
  /** The label of the extension's button. */
  readonly button: string;
  /** The custom header fields, by their names in lower case. */
  readonly headers: Readonly<Record<string, string>>;
  readonly typedRecipient: string;
  readonly isModified: boolean;
}

export interface ComposeWindow {
  read(): Promise<WindowState>;
  edit(fields: Fields): Promise<void>;
  /** Types into the To field, without finishing the address. */
  typeRecipient(text: string): Promise<void>;
  waitForButton(label: string): Promise<void>;
  /** Presses the extension's button. */
  openPopup(): Promise<void>;
  closePopup(): Promise<void>;
  /** Resolves with the popup's text, in one line, once it matches. */
  waitForPopup(pattern: RegExp): Promise<string>;
  click(elementId: string): Promise<void>;
  fill(elementId: string, value: string): Promise<void>;
  /** Resolves with null once the message is sent, or with the warnings if the extension asks first. */
  send(): Promise<string | null>;
  answer(choice: 'send' | 'cancel' | 'close'): Promise<void>;
  /** Puts the message into the Outbox, and then sends the Outbox. */
  sendLater(): Promise<void>;
  /** Closes the window, and returns the URI of the saved message. */
  save(kind: 'Draft' | 'AutoSave' | 'Template' | 'Outbox'): Promise<string>;
  screenshot(name: string): Promise<void>;
}

export interface ThunderbirdAddIn {
  /** What Thunderbird finds wrong with the manifest. */
  readonly warnings: readonly string[];
  addList(name: string, addresses: readonly string[]): Promise<void>;
  compose(message: NewMessage): Promise<ComposeWindow>;
  /** Puts a message into a local folder, and returns its URI. */
  store(folder: 'Received' | 'Drafts', message: string): Promise<string>;
  reopen(
    uri: string | string[],
    as: 'Draft' | 'Template' | 'EditAsNew' | 'Reply' | 'ForwardInline' | 'ForwardAsAttachment',
  ): Promise<ComposeWindow>;
  /** Opens the message from a file, and runs one of Thunderbird's commands on it. */
  reopenFile(message: string, command: string): Promise<ComposeWindow>;
  installExtension(xpi: Buffer): Promise<void>;
  uninstallExtension(id: string): Promise<void>;
  /** Waits for the warning about a message that has been sent, closes it, and returns its text. */
  dismissWarning(): Promise<string>;
  setDarkMode(isDark: boolean): Promise<void>;
  closeWindows(): Promise<void>;
}

/** Installs the extension permanently, as a user does from a file. Mail goes to `smtpPort` on the loopback. */
export async function installAddIn(
  thunderbird: Thunderbird,
  xpi: Buffer,
  smtpPort: number,
): Promise<ThunderbirdAddIn> {
  const run = <Result = void>(action: string, ...parameters: unknown[]): Promise<Result> =>
    thunderbird.call(ACTIONS, action, ...parameters);

  /** `read` returns null while a page is loading. */
  async function waitForText(
    read: () => Promise<string | null>,
    matches: (text: string) => boolean,
  ): Promise<string> {
    let text = '';
    await until(
      async () => {
        text = ((await read()) ?? '').replace(/\s+/g, ' ');
        return matches(text);
      },
      TIMEOUT_MS,
      () => `Thunderbird shows: ${text}`,
    );
    return text;
  }

  function composeWindow(id: number): ComposeWindow {
    const read = (): Promise<WindowState> => run('readWindow', id);
    return {
      read,
      edit: (fields) => run('edit', id, fields),
      typeRecipient: (text) => run('typeRecipient', id, text),
      async waitForButton(label) {
        await waitForText(
          async () => (await read()).button,
          (text) => text === label,
        );
      },
      openPopup: () => run('openPopup', id),
      closePopup: () => run('closePopup', id),
      waitForPopup: (pattern) =>
        waitForText(
          () => run('readPopup', id),
          (text) => pattern.test(text),
        ),
      click: (elementId) => run('click', id, elementId),
      fill: (elementId, value) => run('fill', id, elementId, value),
      async send() {
        if (await run<boolean>('send', id, 'SendMessage')) return null;
        return waitForText(() => run('readQuestion'), Boolean);
      },
      answer: (choice) => run('answer', id, choice),
      async sendLater() {
        await run('send', id, 'SendMessageLater');
        await run('sendOutbox');
      },
      save: (kind) => run('save', id, kind),
      screenshot: (name) => saveScreenshot(`add-in ${name}`, () => run('capture', id)),
    };
  }

  return {
    warnings: await run<string[]>('install', xpi.toString('base64'), smtpPort),
    addList: (name, addresses) => run('addList', name, addresses),
    compose: async (message) => composeWindow(await run('compose', message)),
    store: (folder, message) => run('store', folder, message),
    installExtension: (other) => run('installExtension', other.toString('base64')),
    uninstallExtension: (id) => run('uninstallExtension', id),
    async dismissWarning() {
      const text = await waitForText(() => run('readWarning'), Boolean);
      await run('closeWarning');
      return text;
    },
    reopen: async (uri, as) => composeWindow(await run('reopen', uri, as)),
    reopenFile: async (message, command) => composeWindow(await run('reopenFile', message, command)),
    setDarkMode: (isDark) => run('setPreference', 'ui.systemUsesDarkTheme', Number(isDark)),
    closeWindows: () => run('closeAll'),
  };
}
