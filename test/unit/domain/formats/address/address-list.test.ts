/** Addresses in header fields, and the single From address. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { parseAddressList, parseFrom } from '#domain/formats/address/address-list.ts';
import { cpuMs } from '#test/support/cpu-clock.ts';

const parseFromValues = (...values: string[]) => parseFrom(values.map((value) => ({ key: 'from', value })));
const parseMailboxes = (value: string): string[] => {
  const result = parseAddressList(value);
  assert.ok(result.ok, `${value}: ${result.ok ? '' : result.reason}`);
  return result.mailboxes.map((m) => (m.name ? `${m.name} <${m.address.text}>` : m.address.text));
};

describe('the From address', () => {
  it('is the only address in the only From field', () => {
    const cases: [value: string, address: string, name: string][] = [
      ['jo@example.com', 'jo@example.com', ''],
      ['<jo@example.com>', 'jo@example.com', ''],
      ['Jo Doe <jo@Example.com>', 'jo@example.com', 'Jo Doe'],
      ['"Doe, Jo" <jo@example.com>', 'jo@example.com', 'Doe, Jo'],
      ['"jo@other.example" <jo@example.com>', 'jo@example.com', 'jo@other.example'],
      ['jo@example.com (Jo Doe)', 'jo@example.com', 'Jo Doe'],
      ['=?utf-8?q?J=C3=B6?= Doe <jo@example.com>', 'jo@example.com', 'Jö Doe'],
      ['=?utf-8?b?SsO2?= =?utf-8?b?IERvZQ==?= < jo@example.com >', 'jo@example.com', 'Jö Doe'],
      ['Dr. Jo <jo@example.com>', 'jo@example.com', 'Dr. Jo'],
      ['jo@example.com <jo@example.com>', 'jo@example.com', 'jo@example.com'],
      ['Jo <"jo doe"@example.com>', '"jo doe"@example.com', 'Jo'],
      ['Jo <jo@[IPv6:2001:db8::1]>', 'jo@[IPv6:2001:db8::1]', 'Jo'],
      ['Jö <jo@example.com>', 'jo@example.com', 'Jö'],
    ];
    for (const [value, address, name] of cases) {
      const result = parseFromValues(value);
      assert.ok(result.ok, `${value}: ${result.ok ? '' : `${result.reason} ${result.addressError}`}`);
      assert.equal(result.address.text, address, value);
      assert.equal(result.name, name, value);
    }
  });
  it('is rejected with a code if there is none or more than one', () => {
    assert.deepEqual(parseFromValues(), { ok: false, reason: 'from-missing', addressError: null });
    const cases: [fromValues: string[], reason: string][] = [
      [['jo@example.com', 'jo@example.com'], 'from-several-fields'],
      [['jo@example.com, jim@example.com'], 'from-several-addresses'],
      [['Team: jo@example.com;'], 'from-group'],
      [['undisclosed:;'], 'from-group'],
      [[''], 'from-malformed'],
      [[', ,'], 'from-malformed'],
      [['Doe, Jo <jo@example.com>'], 'from-malformed'],
      [['ceo@ours.example <jo@evil.example>'], 'from-malformed'],
      [['<ceo@ours.example> <jo@evil.example>'], 'from-malformed'],
      [['<ceo@ours.example> jo@evil.example'], 'from-malformed'],
      [['jo@example.com>'], 'from-malformed'],
      [['<jo@example.com'], 'from-malformed'],
      [['"Jo <jo@example.com>'], 'from-malformed'],
      [['(Jo <jo@example.com>'], 'from-malformed'],
      [['jo(x)@example.com'], 'from-malformed'],
      [['<@a,@b:jo@example.com>'], 'from-malformed'],
      [['=?utf-8?q?jo=40example.com?='], 'from-malformed'],
      [['=?utf-8?q?ceo@ours.example?= <jo@evil.example>'], 'from-malformed'],
      [['Jo <jo@example.com\u0000>'], 'from-malformed'],
      [['ceo@ours.example\u0000 <jo@evil.example>'], 'from-malformed'],
      [['Jo <jo@example.com>;'], 'from-malformed'],
    ];
    for (const [values, reason] of cases) {
      const result = parseFromValues(...values);
      assert.ok(!result.ok, `${values} accepted`);
      assert.equal(result.reason, reason, String(values));
    }
  });
});

describe('an address list', () => {
  it('holds mailboxes and groups, and skips empty elements (RFC 5322 §3.4, §4.4)', () => {
    assert.deepEqual(parseMailboxes('a@x.example, B <b@x.example>,, (c) c@x.example'), [
      'a@x.example',
      'B <b@x.example>',
      'c <c@x.example>',
    ]);
    assert.deepEqual(parseMailboxes('Team: a@x.example, b@x.example;, c@x.example'), [
      'a@x.example',
      'b@x.example',
      'c@x.example',
    ]);
    assert.deepEqual(parseMailboxes('undisclosed-recipients:;'), []);
    assert.deepEqual(parseMailboxes(''), []);
    assert.deepEqual(parseMailboxes('a@x.example (nested (comment) \\) here)'), [
      'nested (comment) \\) here <a@x.example>',
    ]);
  });
  it('is rejected as a whole if one address is invalid', () => {
    for (const value of [
      'a@x.example, b',
      'a: b: c@x.example;',
      'a@x.example;',
      ': a@x.example;',
      'T: a@x.example',
    ]) {
      assert.equal(parseAddressList(value).ok, false, value);
    }
  });
  it('never throws and never returns a control character', async () => {
    const unit = fc.constantFrom(
      ...'ab@.,;:<>()"\\[] \t=?\u0000\u001b\u00e9',
      'a@b.example',
      '=?utf-8?q?=1b?=',
    );
    await fc.assert(
      fc.property(fc.string({ unit, maxLength: 60 }), (value) => {
        const result = parseAddressList(value);
        if (!result.ok) return;
        for (const { name } of result.mailboxes) assert.doesNotMatch(name, /[\u0000-\u001f\u007f-\u009f]/);
      }),
      { seed: 6, numRuns: 10_000 },
    );
  });
  it('is parsed in linear time', () => {
    const started = cpuMs();
    for (const hostile of ['(', '"', '<', '\\', 'a:', '=?', '=?a?b?', ' ', '[', 'a@b,', '"a"']) {
      parseAddressList(hostile.repeat(100_000));
    }
    assert.ok(cpuMs() - started < 5_000);
  });
});
