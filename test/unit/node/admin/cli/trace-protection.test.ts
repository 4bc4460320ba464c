/** What `sealgate trace` says: the column `protection`, and the story of one mail. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { CommandContext } from '#node/admin/cli/command.ts';
import { protectionText, traceList } from '#node/admin/cli/trace-command.ts';

it('tells how a protected mail came in, and how any other one left', () => {
  for (const [encryption, signature, left, text] of [
    ['opened', 'valid', 'clear', 'opened, signature valid'],
    ['opened', 'none', 'clear', 'opened'],
    ['none', 'not-verified', 'clear', 'signature NOT valid'],
    ['not-opened', 'none', 'clear', 'could not be opened'],
    ['none', 'none', 'clear', 'clear'],
    ['none', 'none', 'smime signed and encrypted', 'smime signed and encrypted'],
  ] as const)
    assert.equal(protectionText({ verdict: { encryption, signature }, protections: [left] }), text);
  assert.equal(protectionText({ verdict: null, protections: [] }), '');
  const writtenIn = { place: 'webmail', address: 'bob@partner.example' } as const;
  const verdict = { encryption: 'none', signature: 'none', writtenIn } as const;
  assert.equal(protectionText({ verdict, protections: ['clear'] }), 'written in webmail');
});

it('says that a mail is handed on while the next server does not take it, never that it is delivered', async () => {
  const bob = ['bob@partner.example'];
  const moment = { atMs: 0, afterMs: 0, recipients: bob, host: '', answer: '', by: '', reason: '' };
  const timeline = [
    { ...moment, what: 'queued' },
    { ...moment, what: 'attempt-deferred', answer: 'ECONNREFUSED' },
  ];
  const copy = { queueId: 'q', deliverTo: 'bob@partner.example', protection: 'smime' };
  const recipient = {
    recipient: 'bob@partner.example',
    rule: 'All',
    reasons: [],
    end: 'delivered',
    why: '',
    acts: [],
  };
  const verdict = { encryption: 'opened', signature: 'not-verified', problem: 'around-encryption' };
  const decision = { verdict, stages: [], recipients: [{ ...recipient, copies: [copy] }] };
  const answers = [{ kind: 'encrypted', method: 'smime', rule: 'All' }];
  const facts = { spoolId: 'a', atMs: 0, sender: null, sizeBytes: 1, session: null, gateways: [], looks: [] };
  const mail = { ...facts, decision, timeline, answers };
  const printed: string[] = [];
  const context = {
    admin: { query: async () => ({ mail, silent: [] }) },
    print: (_: unknown, lines: readonly string[]) => void printed.push(...lines),
    words: ['a'],
    options: {},
  } as unknown as CommandContext;
  assert.equal(await traceList.run(context), true);
  assert.ok(printed.includes('protection on arrival: opened, signed outside the encryption'));
  assert.ok(printed.includes('bob@partner.example: handed on'));
  assert.match(printed.at(-1) ?? '', /^1970-01-01 00:00:00 .* deferred: ECONNREFUSED/);
  assert.ok(printed.includes('  Encrypted with S/MIME, as the rule "All" says.'));
  assert.doesNotMatch(printed.join('\n'), /delivered/);
});
