import assert from 'node:assert/strict';
import { it } from 'node:test';
import { askSources, type ToldAlarm } from '#node/web/api/alarm-source.ts';

const failed: ToldAlarm = { code: 'a', severity: 'red', facts: {}, sentence: 'a', page: '/', of: 'cluster' };

it('tells of a source of alarms that fails, and still tells what the others say', async () => {
  const broken = () => Promise.reject(new Error('no disk'));
  const [unknown, ...rest] = await askSources({ broken, sound: () => [failed] }, 0);
  assert.deepEqual(
    [unknown?.code, unknown?.facts],
    ['alarms-unknown', { name: 'broken', reason: 'no disk' }],
  );
  assert.deepEqual(rest, [failed]);
});
