import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { logIn } from '#node/mail/smtp-client/session.ts';
import { SessionError } from '#node/mail/smtp-client/session-error.ts';

const credentials = { user: 'tim', password: 'tanstaaftanstaaf' };

/** Plays these replies in order, and returns what the client sent. */
async function linesFor(offered: string, replies: readonly string[]): Promise<string[]> {
  const lines: string[] = [];
  const ask = async (line: string): Promise<string> => replies[lines.push(line) - 1] ?? '503 5.5.1 what?';
  await logIn(ask, offered, credentials);
  return lines;
}

describe('authenticating to a next hop', () => {
  it('uses PLAIN if it is offered, or if no known mechanism is', async () => {
    const plain = [`AUTH PLAIN ${Buffer.from('\0tim\0tanstaaftanstaaf').toString('base64')}`];
    for (const offered of ['LOGIN PLAIN', 'GSSAPI NTLM', '']) {
      assert.deepEqual(await linesFor(offered, ['235 2.7.0 ok']), plain, offered);
    }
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
