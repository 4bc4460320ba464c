/** Session logging records the dialogue, but never a password. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import pino from 'pino';
import { SessionLog } from '#node/mail/receive/connection-policy/session-log.ts';

function runAndReadLog(kind: 'sessions' | 'commands', commands: readonly string[]): string {
  const lines: string[] = [];
  const log = pino({ base: null }, { write: (line: string) => void lines.push(line) });
  const session = new SessionLog(log, 's1', kind);
  for (const command of commands) session.command(Buffer.from(command));
  session.countAccepted();
  session.reply(250, 'Ok: queued as x');
  session.reply(550, 'no');
  session.logSummary({ peerAddress: '192.0.2.1', listener: 'inside', helo: 'client.example' });
  return lines.join('');
}

describe('the log of a session', () => {
  const secret = 'AGFsaWNlAHNlY3JldA==';
  const commands = [
    'EHLO client.example',
    `AUTH PLAIN ${secret}`,
    secret,
    `auth login ${secret}`,
    'MAIL FROM:<a@x.example>',
  ];

  it("has commands and replies, without the client's credentials", () => {
    const text = runAndReadLog('commands', commands);
    assert.match(
      text,
      /"command":"EHLO client\.example"[\s\S]*"command":"AUTH PLAIN"[\s\S]*MAIL FROM:<a@x\.example>/,
    );
    assert.match(text, /"reply":"550 no"/);
    assert.doesNotMatch(text, /AGFs/);
  });

  it('has one line per session if no more detail is configured', () => {
    const lines = runAndReadLog('sessions', commands).trimEnd().split('\n');
    assert.equal(lines.length, 1);
    assert.match(lines[0] ?? '', /"peer":"192\.0\.2\.1".*"mails":1,"refused":1/);
  });
});
