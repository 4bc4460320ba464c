/** Functions whose code is loaded on their first call. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { classifyFault } from '#node/mail/workers/fault.ts';
import { lazy } from '#node/platform/runtime/lazy.ts';

describe('a lazily loaded function', () => {
  it('is loaded once, on its first call', async () => {
    let loads = 0;
    const sum = lazy(async () => {
      loads += 1;
      return (a: number, b: number) => a + b;
    });
    assert.equal(loads, 0);
    assert.equal(await sum(1, 2), 3);
    assert.equal(await sum(3, 4), 7);
    assert.equal(loads, 1);
  });

  it('fails with a dependency fault while its module is missing, and works once the module is back', async () => {
    let file = './no-such-file.ts';
    const basename = lazy(async () => (await import(file)).basename as (path: string) => string);
    await assert.rejects(basename('a/b'), ({ code, message }: NodeJS.ErrnoException) => {
      assert.match(message, /restart Sealgate.*no-such-file/);
      assert.doesNotMatch(code ?? '', /^ERR_/); // Such a code is not passed to another process.
      return classifyFault(code) === 'dependency';
    });
    file = 'node:path';
    assert.equal(await basename('a/b'), 'b');
  });

  it('passes its own errors through unchanged', async () => {
    const error = new Error('its own');
    await assert.rejects(lazy(async () => () => Promise.reject(error))(), error);
  });
});
