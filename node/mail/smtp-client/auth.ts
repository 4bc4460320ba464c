/** Signs in at a next hop: AUTH PLAIN, LOGIN or CRAM-MD5, the first of them that it offers (RFC 4954, 4616, 2195). */
import { createHmac } from 'node:crypto';
import { SessionFault } from './session-error.ts';

export interface Credentials {
  readonly user: string;
  readonly password: string;
}

/** Sends a line and gives the reply. */
type Ask = (line: string) => Promise<string>;

const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** `offered`: what follows AUTH in the reply to EHLO. Rejects with `SessionFault`. */
export async function logIn(ask: Ask, offered: string, { user, password }: Credentials): Promise<void> {
  const mechanisms = offered.toUpperCase().split(/[\s=]+/);
  let reply: string;
  if (mechanisms.includes('PLAIN') || !mechanisms.some((name) => name === 'LOGIN' || name === 'CRAM-MD5')) {
    reply = await ask(`AUTH PLAIN ${base64(`\0${user}\0${password}`)}`);
  } else if (mechanisms.includes('LOGIN')) {
    await askedOn(ask, 'AUTH LOGIN');
    await askedOn(ask, base64(user));
    reply = await ask(base64(password));
  } else {
    const challenge = Buffer.from(await askedOn(ask, 'AUTH CRAM-MD5'), 'base64').toString();
    reply = await ask(base64(`${user} ${createHmac('md5', password).update(challenge).digest('hex')}`));
  }
  if (!reply.startsWith('2')) throw new SessionFault('reply', 'sign-in refused', reply);
}

/** Gives what the next hop wants to be answered. */
async function askedOn(ask: Ask, line: string): Promise<string> {
  const reply = await ask(line);
  if (!reply.startsWith('334')) throw new SessionFault('reply', 'sign-in refused', reply);
  return reply.slice(4).trim();
}
