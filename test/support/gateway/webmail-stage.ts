/** A gateway with a webmail server, and an HTTP client that stands in for an external user's browser. */
import assert from 'node:assert/strict';
import { type WebmailPolicy, webmailPolicySchema } from '#domain/partners/webmail/webmail-policy.ts';
import { freePort } from '../free-port.ts';
import { type CapturedMail, decodeQuotedPrintable } from './mail-catcher.ts';
import { addOurDomain } from './our-domain.ts';
import { alice, type PdfStage, pdfStage } from './pdf-stage.ts';
import { type Gateway, runGateway } from './run-gateway.ts';
import { until } from './until.ts';

const READY_MS = 60_000;

export interface WebmailStage extends PdfStage {
  readonly gateway: Gateway;
  /** The webmail server's URL for browsers. */
  readonly url: string;
  setWebmailPolicy(change: Partial<WebmailPolicy>): Promise<void>;
  /** The password that the sender was sent for this message. */
  passwordFor(id: string): Promise<string>;
  visitor(): Visitor;
}

/** Keeps its cookies. */
export interface Visitor {
  get(path: string, init?: RequestInit): Promise<Response>;
  post(path: string, fields: Record<string, string> | FormData): Promise<Response>;
  signIn(address: string, password: string): Promise<Response>;
  /** The token in a page's forms. */
  token(path: string): Promise<string>;
}

export async function webmailStage(
  settings: Record<string, object> = {},
  prepare?: (dataFolder: string) => void,
): Promise<WebmailStage> {
  const [port, linkPort] = await Promise.all([freePort(), freePort()]);
  const webmail = { port, linkPort, linkHost: '127.0.0.1', freeBytesMin: 0 };
  const gateway = await runGateway({ webmail, ...settings }, undefined, prepare);
  try {
    return await stageOn(gateway, `http://127.0.0.1:${port}`);
  } catch (error) {
    await gateway.remove();
    throw error;
  }
}

async function stageOn(gateway: Gateway, url: string): Promise<WebmailStage> {
  await addOurDomain(gateway, 'example.org');
  const token = /SGW1\.\S+/.exec(gateway.output())?.[0] ?? assert.fail(gateway.output());
  await gateway.admin.mutate('webmail.addServer', { name: 'dmz', token });
  const stage = pdfStage(gateway);
  const setWebmailPolicy = async (change: Partial<WebmailPolicy>): Promise<void> => {
    const policy = webmailPolicySchema.parse({ url: 'https://mail.example.org/', ...change });
    await gateway.admin.mutate('webmail.setPolicy', { policy, reason: 'test' });
  };
  await setWebmailPolicy({});
  await until(
    async () => (await (await fetch(url)).text()).includes('example.org'),
    READY_MS,
    () => gateway.output(),
  );
  return {
    ...stage,
    gateway,
    url,
    setWebmailPolicy,
    async passwordFor(id) {
      return extractWebmailPassword(await stage.waitForNotice(id));
    },
    visitor: () => visitorAt(url),
  };
}

/** Extracts the password from a notice to a sender. */
export const extractWebmailPassword = ({ text }: Pick<CapturedMail, 'text'>): string =>
  /Password: (\d+)/.exec(decodeQuotedPrintable(text))?.[1] ?? assert.fail(text);

/** The path of the message link in a notification. */
export const extractMessageLink = ({ text }: Pick<CapturedMail, 'text'>): string =>
  /https:\/\/mail\.example\.org(\/m\/\w+)/.exec(decodeQuotedPrintable(text))?.[1] ?? assert.fail(text);

/** The path of the message that a link leads this signed-in visitor to. */
export async function messagePath(visitor: Visitor, link: string): Promise<string> {
  const response = await visitor.get(link);
  return response.headers.get('location')?.slice('..'.length) ?? assert.fail(await response.text());
}

export function visitorAt(url: string): Visitor {
  const cookies = new Map<string, string>();
  const request = async (path: string, init: RequestInit = {}): Promise<Response> => {
    const cookie = [...cookies].map((pair) => pair.join('=')).join('; ');
    const response = await fetch(new URL(path, url), {
      redirect: 'manual',
      ...init,
      headers: { ...init.headers, cookie },
    });
    for (const setCookie of response.headers.getSetCookie()) {
      const [, name = '', value = ''] = /^([^=]+)=([^;]*)/.exec(setCookie) ?? [];
      cookies.set(name, value);
    }
    return response;
  };
  const post = (path: string, fields: Record<string, string> | FormData): Promise<Response> =>
    request(path, {
      method: 'POST',
      body: fields instanceof FormData ? fields : new URLSearchParams(fields),
    });
  return {
    get: request,
    post,
    signIn: (address, password) => post('/sign-in', { address, password, next: 'inbox' }),
    async token(path) {
      const page = await (await request(path)).text();
      return /name="token" value="([^"]+)"/.exec(page)?.[1] ?? assert.fail(page);
    },
  };
}

export { alice };
