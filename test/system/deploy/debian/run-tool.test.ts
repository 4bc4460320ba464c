/** A build that lacks a tool. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { requireTools } from '../../../../deploy/debian/run-tool.ts';

it('names the packages of the tools that are missing, and no others', () => {
  requireTools({ tar: 'tar' });
  assert.throws(
    () => requireTools({ 'no-such-1': 'one', tar: 'tar', 'no-such-2': 'two' }),
    /install one two$/,
  );
});
