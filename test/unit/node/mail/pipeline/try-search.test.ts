/** Searches for monitor rules and drafts give up instead of failing or holding up a message. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { trySearch } from '#node/mail/pipeline/plan/try-search.ts';

const HOUR_MS = 3_600_000;
const readOne = (documents) => documents({});

it('returns the result of a search that ends in time', async () => {
  assert.equal(await trySearch(HOUR_MS, async () => 'counts', readOne), 'counts');
});

it('gives up when the reader fails', async () => {
  assert.equal(await trySearch(HOUR_MS, () => Promise.reject(new Error('busy')), readOne), undefined);
});

it('gives up on a slow reader, and reads no further document', async () => {
  const { promise, resolve } = Promise.withResolvers();
  let reads = 0;
  let search = Promise.resolve();
  const reader = () => {
    reads += 1;
    return promise;
  };
  const readTwo = (documents) => {
    search = readOne(documents).then(() => readOne(documents));
    return search;
  };
  assert.equal(await trySearch(1, reader, readTwo), undefined);
  resolve('counts');
  await assert.rejects(search, { name: 'AbortError' });
  assert.equal(reads, 1);
});
