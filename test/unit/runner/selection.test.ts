/** Selecting test files and packages from the runner's command line. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { select } from '#test/support/runner/selection.ts';

const THIS_FILE = 'test/unit/runner/selection.test.ts';

describe('the command line of the test runner', () => {
  it('selects the unit tests, the checks and the smoke test by default, and needs only OpenSSL and GnuPG', () => {
    const { files, withChecks, packages } = select([]);
    assert.deepEqual([...new Set(files.map((file) => file.split('/')[1]))], ['unit', 'smoke']);
    assert.equal(withChecks, true);
    assert.deepEqual(packages, ['openssl', 'gnupg', 'gpg-agent']);
  });

  it('installs packages for a whole suite and for CI', () => {
    for (const args of [['--suite', 'system'], ['--ci'], ['--all']]) assert.ok(select(args).installsPackages);
  });

  it('narrows a suite to the given paths, and installs nothing for them', () => {
    const { files, withChecks, installsPackages } = select(['--suite', 'unit', THIS_FILE]);
    assert.deepEqual(files, [THIS_FILE]);
    assert.equal(withChecks, false);
    assert.equal(installsPackages, false);
  });

  it('puts every file into exactly one shard', () => {
    const shards = ['1/3', '2/3', '3/3'].map(
      (shard) => select(['--suite', 'cluster', '--shard', shard]).files,
    );
    assert.deepEqual(shards.flat().sort(), select(['--suite', 'cluster']).files);
    assert.ok(shards.every((files) => files.length > 0));
    for (const shard of ['0/3', '4/3', '2']) assert.throws(() => select(['--shard', shard]), /Invalid shard/);
  });

  it('rejects an unknown option, a path without tests and a path in another suite', () => {
    assert.throws(() => select(['--grep']), /Unknown option '--grep'\n\nUsage/);
    assert.throws(() => select(['test/unit/nowhere']), /No test file matches/);
    assert.throws(() => select(['--suite', 'cluster', THIS_FILE]), /is not in the cluster suite/);
  });
});
