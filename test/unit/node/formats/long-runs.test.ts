/** Input with a long run of one character, which a careless regular expression would search in quadratic time. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseChallengeToken } from '#domain/mail/acme-challenge.ts';
import { removePhrases } from '#domain/mail/status/forged-notice.ts';
import { readKeyFile } from '#node/formats/crypto/key-file.ts';
import { parseColumnIndex } from '#node/formats/documents/sheet-cells.ts';
import { sanitizeForBrowser } from '#node/formats/pdf/html/browser-page.ts';
import { LinkNotes } from '#node/formats/pdf/html/link-notes.ts';
import { cpuMs } from '#test/support/cpu-clock.ts';
import { parseEntity } from '#test/support/domain/formats/mime/fixture.ts';

const longRun = (character: string): string => character.repeat(200_000);
/** Linear work takes a few milliseconds, and quadratic work half a minute or more. */
const CPU_MS_MAX = 5_000;

const PAGE_PORTS = {
  links: new LinkNotes(),
  linkUrls: [],
  resolveImageUrl: () => 'a.png',
  placeholder: () => '',
};
const READERS = {
  'spaces in a key file': () => readKeyFile(Buffer.from(`a${longRun(' ')}!`)),
  'padding in an ACME challenge': () =>
    parseChallengeToken(parseEntity(Buffer.from(`Subject: ACME: a${longRun('=')}b\r\n\r\n`)).header),
  'angle brackets inside a forged notice': () => removePhrases(`a${longRun('<')}b`, true, ['ab']),
  'digits in a cell reference': () => parseColumnIndex(`A${longRun('1')}B`),
  'spaces in the style of an image': () =>
    sanitizeForBrowser(`<img src="cid:a" width="9" height="9" style="a:${longRun(' ')}b">`, PAGE_PORTS),
};

describe('a long run is read in linear time', () => {
  for (const [name, read] of Object.entries(READERS))
    it(name, () => {
      const startMs = cpuMs();
      read();
      assert.ok(cpuMs() - startMs < CPU_MS_MAX);
    });
});
