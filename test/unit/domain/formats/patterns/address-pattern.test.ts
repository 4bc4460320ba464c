/** Sender and recipient patterns as users write them. Each must match the message's canonical address. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { addressPatternProblems } from '#domain/formats/patterns/address-pattern.ts';
import { compilePatterns } from '#domain/formats/patterns/pattern.ts';

const matches = (written: string | string[], address: string): boolean =>
  compilePatterns(written, 'address')(address);

describe('an address pattern', () => {
  it('can be a list in the usual notations', () => {
    for (const written of [
      'a@example.org, b@example.org',
      'a@example.org;b@example.org',
      'a@example.org\nb@example.org',
      ['a@example.org', ' b@example.org'],
      'Doe, Jo <a@example.org>, "B" <B@Example.org>',
      '/^a@/, /^b@/',
    ]) {
      assert.ok(matches(written, 'a@example.org'), String(written));
      assert.ok(matches(written, 'b@example.org'), String(written));
      assert.ok(!matches(written, 'c@example.org'), String(written));
      assert.deepEqual(addressPatternProblems(written), []);
    }
  });

  it('matches its address in any spelling', () => {
    for (const [written, address] of [
      ['@Example.org', 'a@example.org'],
      ['example.org.', 'a@example.org'],
      ['bücher.example', 'a@xn--bcher-kva.example'],
      ['Jo@BÜCHER.example', 'jo@xn--bcher-kva.example'],
      ['*.bu\u0308cher.example', 'jo@mail.xn--bcher-kva.example'],
      ['.example.org', 'a@b.example.org'],
      ['.ex?mple.*', 'a@b.example.org'],
      ['"jo.doe"@example.org', 'jo.doe@example.org'],
      ['"jo doe"@example.org', '"jo doe"@example.org'],
      ['*@example.org', 'a@example.org'],
      ['*', 'a@example.org'],
      ['/@example\\.org$/', 'a@example.org'],
      ['/^(a|b), ?x/', 'a, x'],
    ] as const) {
      assert.ok(matches(written, address), written);
      assert.deepEqual(addressPatternProblems(written), []);
    }
  });

  it('distinguishes a domain from its subdomains', () => {
    assert.ok(!matches('.example.org', 'a@example.org'));
    assert.ok(!matches('example.org', 'a@b.example.org'));
  });

  it('is reported if it can never match', () => {
    for (const written of [
      'Jo Doe',
      'a@',
      'a@b@example.org',
      'a@example..org',
      'a@exam ple.org',
      'a@example.org <b@example.org>',
      'a@192.0.2.1',
      ['b@example.org', 'a@'],
    ]) {
      assert.match(addressPatternProblems(written).join(), /can never match: write /, String(written));
    }
    assert.match(addressPatternProblems(' , ').join(), /missing/);
    assert.match(addressPatternProblems('/(a+)+/').join(), /not allowed/);
  });

  it('matches nothing if it is an unsafe or invalid regular expression from an old rule set', () => {
    assert.ok(!matches(' /(a+)+$/ ', 'aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa!'));
    assert.ok(!matches(' /(/ ', 'a@example.org'));
  });
});
