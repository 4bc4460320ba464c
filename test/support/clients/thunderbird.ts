/** The real Thunderbird, headless and with a profile of its own. Tests see a message as its user does, and send one. */
import { spawn } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { extname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { freePort } from '../free-port.ts';
import { until } from '../gateway/until.ts';
import type { Attachment, Draft, Reply, Technology } from './draft.ts';
import { connectMarionette, type Marionette } from './marionette.ts';
import { type Preferences, writeProfile } from './thunderbird-profile.ts';

const PROGRAM = '/usr/lib/thunderbird/thunderbird';
const ACTIONS = 'thunderbird-actions.mjs';
const SCREENSHOTS = process.env.SEALGATE_TEST_SCREENSHOTS;
const TIMEOUT_MS = 180_000;

/** Thunderbird loads privileged modules only from `resource:` URLs. */
const CALL_ACTION = `
  const [folder, file, name, parameters] = arguments;
  Services.io.getProtocolHandler('resource').QueryInterface(Ci.nsIResProtocolHandler)
    .setSubstitution('test', Services.io.newURI(folder));
  return ChromeUtils.importESModule('resource://test/' + file)[name](...parameters);`;

export interface DisplayedMessage {
  /** The label beside the icons. */
  readonly technology: Technology | null;
  /**
   * The signature icon. A good signature is `ok` with S/MIME or one's own OpenPGP key, and otherwise `verified`. A bad
   * one has an icon only if the message is also encrypted.
   */
  readonly signature: 'ok' | 'verified' | 'unverified' | 'unknown' | 'mismatch' | null;
  readonly encryption: 'ok' | 'notok' | null;
  /** Whether Thunderbird offers to import the sender's OpenPGP key. */
  readonly offersKey: boolean;
  readonly from: string;
  readonly subject: string;
  readonly text: string;
  readonly links: readonly string[];
  /** In pixels; 0 for an image that was not loaded. */
  readonly imageWidths: readonly number[];
  readonly attachments: readonly Attachment[];
}

export interface Thunderbird {
  readonly version: string;
  /** Trusts every certificate in the PEM text as a CA for mail. */
  trustRoots(pem: Buffer | string): Promise<void>;
  /** Imports certificates of other users or of issuing CAs. */
  importCertificates(pem: Buffer | string): Promise<void>;
  importPkcs12(file: Buffer, password: string): Promise<void>;
  /** A secret key must have no passphrase, and becomes a personal key. A public key is accepted as verified. */
  importOpenpgpKey(armour: Buffer | string): Promise<void>;
  /** Imports the key that the displayed message offers, as verified. */
  acceptOfferedKey(): Promise<void>;
  /** Opens a message. With SEALGATE_TEST_SCREENSHOTS, saves a screenshot under the given name. */
  show(message: Buffer | string, screenshotName?: string): Promise<DisplayedMessage>;
  /** Resolves once the server has accepted the message, and rejects with the text of any error dialog. */
  compose(draft: Draft): Promise<void>;
  /** Replies to the displayed message, above Thunderbird's quotation of it. */
  reply(reply: Reply): Promise<void>;
  /** Calls a function of a module in this folder, inside Thunderbird. */
  call<Result>(module: string, action: string, ...parameters: unknown[]): Promise<Result>;
  stop(): Promise<void>;
}

interface SerialisedMessage extends Omit<DisplayedMessage, 'attachments'> {
  readonly attachments: readonly { name: string; base64: string }[];
}

function splitCertificates(pem: Buffer | string): string[] {
  const blocks = pem.toString().match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
  if (!blocks) throw new Error('no PEM certificate found');
  return blocks.map((block) => new X509Certificate(block).raw.toString('base64'));
}

/** Does nothing without SEALGATE_TEST_SCREENSHOTS. `capture` returns a PNG in Base64. */
export async function saveScreenshot(name: string, capture: () => Promise<string>): Promise<void> {
  if (!SCREENSHOTS) return;
  mkdirSync(SCREENSHOTS, { recursive: true });
  writeFileSync(join(SCREENSHOTS, `thunderbird-${name.replace(/\W+/g, '-')}.png`), await capture(), 'base64');
}

async function launch(
  folder: string,
  preferences: Preferences,
): Promise<{ marionette: Marionette; stop(): Promise<void> }> {
  const port = await freePort();
  await writeProfile(folder, port, preferences);
  const options = ['--headless', '--marionette', '--remote-allow-system-access', '--no-remote'];
  const child = spawn('setpriv', ['--pdeathsig', 'KILL', PROGRAM, ...options, '--profile', folder], {
    env: {
      PATH: process.env.PATH,
      HOME: folder,
      TMPDIR: folder,
      LANG: 'C.UTF-8',
      MOZ_CRASHREPORTER_DISABLE: '1',
    },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
  const closed = once(child, 'close');
  let output = '';
  for (const stream of [child.stdout, child.stderr])
    stream.on('data', (chunk: Buffer) => {
      output += chunk.toString();
    });
  async function stop(): Promise<void> {
    child.kill('SIGKILL');
    await closed;
    rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
  }
  try {
    await until(
      () => child.exitCode !== null || output.includes(`Listening on port ${port}`),
      TIMEOUT_MS,
      () => `Marionette does not listen:\n${output}`,
    );
    if (child.exitCode !== null) throw new Error(`Thunderbird exited during start-up:\n${output}`);
    const marionette = await connectMarionette(port);
    await marionette.call('WebDriver:NewSession', {
      timeouts: { script: TIMEOUT_MS },
      unhandledPromptBehavior: 'ignore',
    });
    await marionette.call('Marionette:SetContext', { value: 'chrome' });
    return { marionette, stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

export async function startThunderbird(preferences: Preferences = {}): Promise<Thunderbird> {
  const folder = mkdtempSync(join(tmpdir(), 'sealgate-thunderbird-'));
  const { marionette, stop } = await launch(folder, preferences);
  let fileCount = 0;

  function call<Result>(module: string, action: string, ...parameters: unknown[]): Promise<Result> {
    const args = [pathToFileURL(`${import.meta.dirname}/`).href, module, action, parameters];
    return marionette.call('WebDriver:ExecuteScript', { script: CALL_ACTION, args, sandbox: 'system' });
  }

  function run<Result = void>(action: string, ...parameters: unknown[]): Promise<Result> {
    return call(ACTIONS, action, ...parameters);
  }

  function saveFile(content: Buffer, extension: string): string {
    const path = join(folder, `file-${++fileCount}${extension}`);
    writeFileSync(path, content);
    return path;
  }

  function send({ attachments = [], ...draft }: Reply | Draft, isReply: boolean): Promise<void> {
    const files = attachments.map(({ name, content }) => ({ name, path: saveFile(content, extname(name)) }));
    return run('send', { ...draft, files }, isReply);
  }

  const captureWindow = (): Promise<string> => marionette.call('WebDriver:TakeScreenshot', { full: false });

  return {
    version: await run<string>('prepare'),
    async trustRoots(pem) {
      for (const certificate of splitCertificates(pem)) await run('trustRoot', certificate);
    },
    async importCertificates(pem) {
      for (const certificate of splitCertificates(pem)) await run('importCertificate', certificate);
    },
    importPkcs12: (file, password) => run('importPkcs12', saveFile(file, '.p12'), password),
    importOpenpgpKey: (armour) => run('importOpenpgpKey', armour.toString()),
    acceptOfferedKey: () => run('acceptOfferedKey'),
    async show(message, screenshotName) {
      const serialised = await run<SerialisedMessage>('show', Buffer.from(message).toString('base64'));
      if (screenshotName) await saveScreenshot(screenshotName, captureWindow);
      const attachments = serialised.attachments.map(({ name, base64 }) => ({
        name,
        content: Buffer.from(base64, 'base64'),
      }));
      return { ...serialised, attachments };
    },
    compose: (draft) => send(draft, false),
    reply: (reply) => send(reply, true),
    call,
    async stop() {
      marionette.close();
      await stop();
    },
  };
}
