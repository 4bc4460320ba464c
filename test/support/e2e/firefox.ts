/** Debian's Firefox for the tests, driven over WebDriver BiDi (https://www.w3.org/TR/webdriver-bidi/). */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../gateway/until.ts';

/** Only ends a hung step. */
const TIMEOUT_MS = 120_000;
/** Without DNS and proxies, it reaches only the servers of the test. */
const PREFERENCES = {
  'network.dns.disabled': true,
  'network.proxy.type': 0,
  'intl.accept_languages': 'en-GB',
  'ui.useOverlayScrollbars': 1, // As on a phone.
  'dom.ipc.processPrelaunch.enabled': false,
};

/** One tab. Every `selector` is CSS; a step waits until its element is visible. */
export interface Firefox {
  goto(url: string): Promise<void>;
  /** The value of a script expression, which must be representable as JSON. */
  evaluate<T>(expression: string): Promise<T>;
  /** Waits until the expression is truthy, also across navigations. */
  waitFor(expression: string): Promise<void>;
  /** Clicks the first visible match whose text contains `text`. */
  tap(selector: string, text?: string): Promise<void>;
  /** Focuses a field and presses the keys. */
  type(selector: string, text: string): Promise<void>;
  /** Selects files in an input, which may be hidden. */
  setFiles(selector: string, paths: readonly string[]): Promise<void>;
  /** The whole page as a PNG. */
  screenshot(): Promise<Buffer>;
  dispose(): Promise<void>;
}

type Send = <T>(method: string, params: object) => Promise<T>;

export async function startFirefox(viewport = { width: 360, height: 740 }): Promise<Firefox> {
  const profile = await mkdtemp(join(tmpdir(), 'sealgate-firefox-'));
  const lines = Object.entries(PREFERENCES).map(
    ([key, value]) => `user_pref("${key}", ${JSON.stringify(value)});`,
  );
  await writeFile(join(profile, 'user.js'), lines.join('\n'));
  const args = ['--headless', '--no-remote', '--profile', profile, '--remote-debugging-port', '0'];
  const child = spawn('firefox-esr', args, {
    env: { ...process.env, HOME: profile },
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const exited = once(child, 'exit').catch(() => {});
  const dispose = async (): Promise<void> => {
    child.kill();
    await exited;
    await rm(profile, { recursive: true, force: true, maxRetries: 5 }); // Its content processes exit a moment later.
  };
  try {
    await once(child, 'spawn');
    let output = '';
    child.stderr.on('data', (data) => {
      output += data;
    });
    const address = (): string | undefined => /BiDi listening on (ws:\S+)\s/.exec(output)?.[1];
    await until(
      () => address() !== undefined,
      TIMEOUT_MS,
      () => `Firefox did not start: ${output}`,
    );
    const send = await connect(`${address()}/session`);
    await send('session.new', { capabilities: { alwaysMatch: { acceptInsecureCerts: true } } });
    const { context } = await send<{ context: string }>('browsingContext.create', { type: 'tab' });
    await send('browsingContext.setViewport', { context, viewport });
    return { ...tab(send, context), dispose };
  } catch (error) {
    await dispose();
    throw error;
  }
}

async function connect(url: string): Promise<Send> {
  const socket = new WebSocket(url);
  const calls = new Map<number, { resolve(result: never): void; reject(error: Error): void }>();
  let lastId = 0;
  socket.addEventListener('message', ({ data }) => {
    const { id, type, result, error, message } = JSON.parse(String(data));
    if (type === 'error') calls.get(id)?.reject(new Error(`${error}: ${message}`));
    else calls.get(id)?.resolve(result as never);
    calls.delete(id);
  });
  socket.addEventListener('close', () => {
    for (const { reject } of calls.values()) reject(new Error('Firefox closed the connection'));
  });
  await once(socket, 'open', { signal: AbortSignal.timeout(TIMEOUT_MS) });
  return (method, params) =>
    new Promise((resolve, reject) => {
      if (socket.readyState !== WebSocket.OPEN) throw new Error('Firefox closed the connection');
      lastId += 1;
      calls.set(lastId, { resolve, reject });
      socket.send(JSON.stringify({ id: lastId, method, params }));
    });
}

interface RemoteValue {
  readonly value?: string;
  readonly sharedId?: string;
}

function tab(send: Send, context: string): Omit<Firefox, 'dispose'> {
  async function run(expression: string): Promise<RemoteValue> {
    const { result, exceptionDetails } = await send<{
      result: RemoteValue;
      exceptionDetails?: { text: string };
    }>('script.evaluate', { expression, target: { context }, awaitPromise: true });
    if (exceptionDetails) throw new Error(`${exceptionDetails.text} in ${expression}`);
    return result;
  }

  const evaluate = async <T>(expression: string): Promise<T> =>
    JSON.parse((await run(`Promise.resolve(${expression}).then(JSON.stringify)`)).value ?? 'null');

  async function waitFor(expression: string): Promise<void> {
    let failure = '';
    const isTrue = (): Promise<boolean> =>
      evaluate<boolean>(`document.readyState === 'complete' && Boolean(${expression})`).catch(
        (error: Error) => {
          failure = error.message; // A navigation destroys the script's realm.
          return false;
        },
      );
    await until(isTrue, TIMEOUT_MS, () => `never true: ${expression} ${failure}`);
  }

  async function element(expression: string): Promise<RemoteValue> {
    await waitFor(expression);
    const { sharedId = '' } = await run(
      `(one => (one.scrollIntoView({ block: 'center' }), one))(${expression})`,
    );
    return { sharedId };
  }

  const perform = (type: 'pointer' | 'key', actions: readonly object[]): Promise<void> =>
    send('input.performActions', { context, actions: [{ type, id: type, actions }] });

  async function tap(selector: string, text = ''): Promise<void> {
    const target = await element(`[...document.querySelectorAll(${JSON.stringify(selector)})]
      .find((one) => one.checkVisibility() && one.textContent.includes(${JSON.stringify(text)}))`);
    await perform('pointer', [
      { type: 'pointerMove', x: 0, y: 0, origin: { type: 'element', element: target } },
      { type: 'pointerDown', button: 0 },
      { type: 'pointerUp', button: 0 },
    ]);
  }

  return {
    evaluate,
    waitFor,
    tap,
    goto: (url) => send('browsingContext.navigate', { context, url, wait: 'complete' }),
    async type(selector, text) {
      await tap(selector);
      const keys = [...text].flatMap((value) => ['keyDown', 'keyUp'].map((type) => ({ type, value })));
      await perform('key', keys);
    },
    async setFiles(selector, files) {
      const input = await element(`document.querySelector(${JSON.stringify(selector)})`);
      await send('input.setFiles', { context, element: input, files });
    },
    async screenshot() {
      const params = { context, origin: 'document' };
      return Buffer.from(
        (await send<{ data: string }>('browsingContext.captureScreenshot', params)).data,
        'base64',
      );
    },
  };
}
