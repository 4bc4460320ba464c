/** The messages waiting in the mail pipeline, as `web` reads them. */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { createPipelineStateWriter, readPipelineState } from '#node/mail/protect/port/pipeline-state.ts';

describe('messages waiting in the pipeline', () => {
  it('are counted once each, by their last reason', (t) => {
    const folder = mkdtempSync(join(tmpdir(), 'sealgate-pipeline-state-'));
    t.after(() => rmSync(folder, { recursive: true }));
    const layout = { pipelineState: join(folder, 'state.json') };
    const { setWaitReason } = createPipelineStateWriter(layout);
    const listWaits = () =>
      readPipelineState(layout).waits.map(({ reason, mails: count }) => `${count} ${reason}`);
    for (const id of ['a', 'b', 'c', 'a']) setWaitReason(id, 'no keys');
    setWaitReason('b', 'no disk');
    setWaitReason('never waited', null);
    assert.deepEqual(listWaits(), ['2 no keys', '1 no disk']);
    for (const id of ['b', 'c']) setWaitReason(id, null);
    assert.deepEqual(listWaits(), ['1 no keys']);
  });
});
