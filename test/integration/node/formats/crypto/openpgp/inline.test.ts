/** Detecting, decrypting and verifying inline PGP. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import * as fc from 'fast-check';
import { decryptAndVerifyInline } from '#node/formats/crypto/openpgp/inline.ts';
import { signCleartext } from '#node/formats/crypto/openpgp/sign.ts';
import { cpuMs } from '#test/support/cpu-clock.ts';
import { Gnupg } from '#test/support/node/formats/crypto/openpgp/gnupg.ts';
import { type OurKey, OurSide, trustedKey } from '#test/support/node/formats/crypto/openpgp/our-side.ts';

const TEXT = Buffer.from('Hello,\r\n\r\n- a list\r\n-- \r\nFrom the partner  \r\n');

describe('inline PGP', () => {
  let ourSide: OurSide;
  let ourKey: OurKey;
  let gpg: Gnupg;
  let partnerKey: Buffer;
  before(async () => {
    ourSide = await OurSide.start();
    ourKey = await ourSide.make('curve25519');
    gpg = new Gnupg('gpg');
    gpg.mustRun(['--import'], ourKey.publicKey);
    partnerKey = gpg.makeKey('bob@example.net', [
      'Key-Type: EDDSA',
      'Key-Curve: ed25519',
      'Subkey-Type: ECDH',
      'Subkey-Curve: cv25519',
    ]);
  });
  after(async () => {
    gpg.close();
    await ourSide.gateway.stop();
  });

  const readInline = (text: Uint8Array) =>
    decryptAndVerifyInline({ ...ourSide.opening(ourKey, [trustedKey(partnerKey)]), text });

  it('is not detected in plain text, a lone armour header or a quoted block', async () => {
    for (const text of ['', 'plain', '-----BEGIN PGP MESSAGE-----', '> -----BEGIN PGP MESSAGE-----\n> x\n']) {
      assert.equal(await readInline(Buffer.from(text)), null);
    }
  });

  it('that is the entire body is decrypted, and its signature is reported as covering the whole text', async () => {
    const body = gpg.mustRun(['-r', ourKey.fingerprint, '--armor', '--sign', '--encrypt'], TEXT);
    const result = await readInline(Buffer.concat([Buffer.from('\r\n'), body, Buffer.from('\r\n \r\n')]));
    assert.equal(result?.whole, true);
    const [piece] = result?.pieces ?? [];
    assert.ok(piece?.kind === 'opened');
    assert.deepEqual(Buffer.from(piece.content), TEXT);
    assert.ok(
      piece.layers.some((layer) => layer.kind === 'signed' && layer.outcome === 'valid' && layer.whole),
    );
  });

  it('is kept separate from surrounding text', async () => {
    const block = gpg.mustRun(['-r', ourKey.fingerprint, '--armor', '--sign', '--encrypt'], TEXT);
    const result = await readInline(
      Buffer.concat([Buffer.from('before\r\n'), block, Buffer.from('after\r\n'), block]),
    );
    assert.equal(result?.whole, false);
    assert.deepEqual(
      result?.pieces.map(({ kind }) => kind),
      ['text', 'opened', 'text', 'opened'],
    );
    for (const piece of result?.pieces ?? []) {
      if (piece.kind !== 'opened') continue;
      for (const layer of piece.layers) assert.ok(layer.kind !== 'signed' || !layer.whole);
    }
  });

  it('with a cleartext signature verifies, with dashes, spaces and both kinds of line ending', async () => {
    const clearsigned = gpg.mustRun(['--local-user', 'bob@example.net', '--clearsign'], TEXT);
    for (const body of [
      clearsigned,
      Buffer.from(clearsigned.toString('latin1').replace(/\r?\n/g, '\r\n'), 'latin1'),
    ]) {
      const result = await readInline(body);
      assert.equal(result?.whole, true);
      const [piece] = result?.pieces ?? [];
      assert.ok(piece?.kind === 'opened');
      assert.equal(
        Buffer.from(piece.content).toString(),
        'Hello,\r\n\r\n- a list\r\n--\r\nFrom the partner\r\n',
      );
      const [layer] = piece.layers;
      assert.ok(layer?.kind === 'signed' && layer.outcome === 'valid', JSON.stringify(layer));
    }
  });

  it('with a cleartext signature does not verify if it is modified or has other headers', async () => {
    const clearsigned = gpg.mustRun(['--local-user', 'bob@example.net', '--clearsign'], TEXT).toString();
    const changed = clearsigned.replace('Hello', 'Hallo');
    const hidden = clearsigned.replace(/\n\n/, '\nComment: hidden text\n\n');
    for (const body of [changed, hidden]) {
      const result = await readInline(Buffer.from(body));
      assert.ok(
        result?.pieces.some(({ kind }) => kind !== 'text'),
        'the block is detected',
      );
      for (const piece of result?.pieces ?? []) {
        if (piece.kind === 'text') continue;
        assert.ok(piece.layers.every((layer) => layer.kind === 'signed' && layer.outcome === 'not-verified'));
      }
    }
  });

  it('that we produce can be read back', async () => {
    const body = await signCleartext(
      'Gr\u00fc\u00dfe\n- x\n\ntrailing   \n',
      ourSide.signer(ourKey),
      Date.now(),
    );
    const result = await decryptAndVerifyInline({
      ...ourSide.opening(null, [trustedKey(ourKey.publicKey)]),
      text: body,
    });
    const [piece] = result?.pieces ?? [];
    assert.ok(piece?.kind === 'opened');
    const [layer] = piece.layers;
    assert.ok(layer?.kind === 'signed' && layer.outcome === 'valid');
    assert.equal(Buffer.from(piece.content).toString(), 'Gr\u00fc\u00dfe\r\n- x\r\n\r\ntrailing\r\n');
  });

  it('for another recipient is left unchanged', async () => {
    const body = gpg.mustRun(['-r', 'bob@example.net', '--armor', '--encrypt'], TEXT);
    const result = await readInline(body);
    assert.deepEqual(
      result?.pieces.map(({ kind }) => kind),
      ['not-opened'],
    );
  });

  it('with megabyte-long runs of spaces is processed within five seconds of CPU time', async () => {
    const clearsigned = gpg.mustRun(['--local-user', 'bob@example.net', '--clearsign'], TEXT).toString();
    const started = cpuMs();
    for (const blanks of [' '.repeat(1_000_000), '\t '.repeat(500_000)]) {
      await readInline(Buffer.from(clearsigned.replace('a list', `a${blanks}list`)));
      await readInline(Buffer.from(clearsigned.replace('Hash: ', `Hash: ${blanks}x`)));
      await readInline(
        Buffer.from(
          clearsigned.replace('-----BEGIN PGP SIGNATURE-----', `-----BEGIN PGP SIGNATURE-----${blanks}x`),
        ),
      );
    }
    assert.ok(cpuMs() - started < 5_000);
  });

  it('that is mutated never throws, and verifies only if its text is unchanged (fuzz)', async () => {
    const clearsigned = gpg.mustRun(['--local-user', 'bob@example.net', '--clearsign'], TEXT);
    const change = fc.tuple(
      fc.nat(clearsigned.length - 1),
      fc.nat(clearsigned.length - 1),
      fc.constantFrom('cut', 'twice', 'x'),
    );
    await fc.assert(
      fc.property(change, async ([a, b, mutation]) => {
        const from = Math.min(a, b);
        const to = Math.max(a, b);
        const middle = {
          cut: '',
          twice: clearsigned.toString('latin1', from, to).repeat(2),
          x: 'x'.repeat(to - from),
        }[mutation];
        const text = Buffer.concat([
          clearsigned.subarray(0, from),
          Buffer.from(middle, 'latin1'),
          clearsigned.subarray(to),
        ]);
        const result = await readInline(text);
        for (const piece of result?.pieces ?? []) {
          if (piece.kind !== 'opened') continue;
          const valid = piece.layers.some((layer) => layer.kind === 'signed' && layer.outcome === 'valid');
          if (valid)
            assert.match(
              Buffer.from(piece.content).toString(),
              /^Hello,\r\n\r\n- a list\r\n--\r\nFrom the partner\r\n$/,
            );
        }
      }),
      { numRuns: 300, seed: 2440 },
    );
  });
});
