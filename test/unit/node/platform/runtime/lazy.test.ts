import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { faultOf } from '#node/mail/protect/workers/fault.ts';
import { lazy } from '#node/platform/runtime/lazy.ts';

describe('a function that is loaded at need', () => {
  it('is loaded by its first call, and once', async () => {
    let loads = 0;
    const sum = lazy(async () => {
      loads += 1;
      return (a: number, b: number) => a + b;
    });
    assert.equal(loads, 0);
    assert.deepEqual([await sum(1, 2), await sum(3, 4), loads], [3, 7, 1]);
  });

  it('makes a mail wait while its code is away, and works when that is back', async () => {
    let file = './no-such-file.ts';
    const base = lazy(async () => (await import(file)).basename as (path: string) => string);
    await assert.rejects(base('a/b'), ({ code, message }: NodeJS.ErrnoException) => {
      assert.match(message, /restart Sealgate.*no-such-file/);
      assert.doesNotMatch(code ?? '', /^ERR_/); // Such a code is not told to another process.
      return faultOf(code) === 'elsewhere';
    });
    file = 'node:path';
    assert.equal(await base('a/b'), 'b');
  });

  it('fails with its own errors as they are', async () => {
    const error = new Error('its own');
    await assert.rejects(lazy(async () => () => Promise.reject(error))(), error);
  });
});
