/** SMTP authentication to a next hop. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type Credentials, logIn } from '#node/mail/smtp-client/auth.ts';
import { SessionError } from '#node/mail/smtp-client/session-error.ts';

const PASSWORD = { user: 'tim', password: 'tanstaaftanstaaf' };
const TOKEN = { user: 'tim@example.com', token: 'sample.access-token.0123456789' };
const base64 = (text: string): string => Buffer.from(text).toString('base64');

/** Plays these replies in order, and returns what the client sent. */
async function linesFor(
  offered: string,
  replies: readonly string[],
  credentials: Credentials = PASSWORD,
): Promise<string[]> {
  const lines: string[] = [];
  const sendCommand = async (line: string): Promise<string> =>
    replies[lines.push(line) - 1] ?? '503 5.5.1 what?';
  await logIn(sendCommand, offered, credentials);
  return lines;
}

describe('authenticating to a next hop', () => {
  it('prefers PLAIN', async () => {
    assert.deepEqual(await linesFor('LOGIN PLAIN', ['235 2.7.0 ok']), [
      `AUTH PLAIN ${base64('\0tim\0tanstaaftanstaaf')}`,
    ]);
  });

  it('sends nothing by a mechanism that is not offered', async () => {
    const sendNothing = (line: string) => assert.fail(line);
    await assert.rejects(logIn(sendNothing, 'XOAUTH2', PASSWORD), /only AUTH XOAUTH2, .* use OAuth/);
    await assert.rejects(
      logIn(sendNothing, 'GSSAPI NTLM', PASSWORD),
      /only AUTH GSSAPI NTLM, so the password is not sent$/,
    );
    await assert.rejects(logIn(sendNothing, '', PASSWORD), /offers no authentication/);
    await assert.rejects(logIn(sendNothing, 'PLAIN LOGIN', TOKEN), /OAuth is not possible/);
  });

  it('prefers XOAUTH2 for a token', async () => {
    assert.deepEqual(await linesFor('PLAIN OAUTHBEARER XOAUTH2', ['235 ok'], TOKEN), [
      `AUTH XOAUTH2 ${base64(`user=tim@example.com\x01auth=Bearer ${TOKEN.token}\x01\x01`)}`,
    ]);
  });

  it('escapes the user for OAUTHBEARER', async () => {
    assert.deepEqual(await linesFor('OAUTHBEARER', ['235 ok'], { user: 'a=b,c@example.com', token: 't' }), [
      `AUTH OAUTHBEARER ${base64('n,a=a=3Db=2Cc@example.com,\x01auth=Bearer t\x01\x01')}`,
    ]);
  });

  it('keeps the command within 512 bytes', async () => {
    const token = 'x'.repeat(2000);
    assert.deepEqual(await linesFor('XOAUTH2', ['334 ', '235 ok'], { user: 'tim', token }), [
      'AUTH XOAUTH2',
      base64(`user=tim\x01auth=Bearer ${token}\x01\x01`),
    ]);
    const [command] = await linesFor('PLAIN', ['334 ', '235 ok'], { user: 'tim', password: 'x'.repeat(400) });
    assert.equal(command, 'AUTH PLAIN');
  });

  it('acknowledges an error challenge, and reports the rejection that follows', async () => {
    for (const [mechanism, acknowledgement] of Object.entries({ XOAUTH2: '', OAUTHBEARER: 'AQ==' })) {
      const respond = async (line: string) => (line === acknowledgement ? '535 5.7.8 no' : '334 e30=');
      await assert.rejects(logIn(respond, mechanism, TOKEN), { reply: '535 5.7.8 no' });
    }
  });

  it('masks credentials that the server quotes', async () => {
    const quote = async (line: string) => `500 5.5.1 Unrecognized: ${line.slice(0, 60)}`;
    await assert.rejects(logIn(quote, 'XOAUTH2', TOKEN), {
      reply: '500 5.5.1 Unrecognized: AUTH XOAUTH2 ***',
    });
    await assert.rejects(logIn(quote, 'PLAIN', PASSWORD), {
      reply: '500 5.5.1 Unrecognized: AUTH PLAIN ***',
    });
    await assert.rejects(linesFor('XOAUTH2', [`535 bad token=${TOKEN.token}`], TOKEN), {
      reply: '535 bad ***',
    });
  });

  it('answers the two LOGIN prompts', async () => {
    const lines = await linesFor('LOGIN', ['334 VXNlcm5hbWU6', '334 UGFzc3dvcmQ6', '235 ok']);
    assert.deepEqual(lines, ['AUTH LOGIN', 'dGlt', 'dGFuc3RhYWZ0YW5zdGFhZg==']);
  });

  it('answers CRAM-MD5 as in the example of RFC 2195 §2', async () => {
    const challenge = '334 PDE4OTYuNjk3MTcwOTUyQHBvc3RvZmZpY2UucmVzdG9uLm1jaS5uZXQ+';
    const lines = await linesFor('CRAM-MD5', [challenge, '235 ok']);
    assert.deepEqual(lines, ['AUTH CRAM-MD5', 'dGltIGI5MTNhNjAyYzdlZGE3YTQ5NWI0ZTZlNzMzNGQzODkw']);
  });

  it('reports the reason for a rejection', async () => {
    for (const offered of ['PLAIN', 'LOGIN', 'CRAM-MD5']) {
      await assert.rejects(linesFor(offered, ['535 5.7.8 no']), (error: unknown) => {
        return error instanceof SessionError && error.reply === '535 5.7.8 no';
      });
    }
  });
});
