/** Formatting a log line for a terminal. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { formatReadableLine } from '#node/platform/runtime/readable-line.ts';

const time = new Date(2027, 0, 4, 9, 30).toISOString();
const line = (fields) => `${JSON.stringify({ level: 40, time, process: 'send', name: 'send', ...fields })}\n`;

it('shows the local time, level, process, message and fields', () => {
  assert.equal(
    formatReadableLine(line({ host: 'mx.example.org', error: 'timed out', tries: 2, msg: 'deferred' })),
    '09:30:00 warn  send: deferred host=mx.example.org error="timed out" tries=2\n',
  );
});

it('names the process that a line of the supervisor is about', () => {
  assert.match(
    formatReadableLine(line({ name: 'start', msg: 'process ended' })),
    / start: process ended process=send\n$/,
  );
});

it('escapes what could control the terminal or forge a line', () => {
  const text = formatReadableLine(line({ reply: '\x1b[2J\u009b\u202e', msg: 'a\nb' }));
  assert.equal(text, '09:30:00 warn  send: a\\u000ab reply=\\u001b[2J\\u009b\\u202e\n');
});

it('leaves other lines unchanged', () => {
  for (const other of ['    at main (main.ts:1:1)\n', '{"level":50,"ti\n'])
    assert.equal(formatReadableLine(other), other);
});
