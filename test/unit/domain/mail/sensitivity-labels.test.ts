/** Microsoft 365 sensitivity labels, in the forms in which messages carry them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseHeader } from '#domain/formats/mime/header.ts';
import { sensitivityLabels } from '#domain/mail/sensitivity-labels.ts';
import { conditionHolds } from '../policy/facts.ts';

const GUID = '88914ebd-7e6c-4e12-a031-a9906be2db14';
const OTHER_GUID = 'f265efc6-e181-49d6-80f4-fae95cf838a0';

const labelsIn = (...fields: string[]) => {
  const header = parseHeader(Buffer.from(`${fields.join('\r\n')}\r\n`), 0);
  assert.ok(header);
  return sensitivityLabels(header);
};
const labelNames = (...fields: string[]): string[] => labelsIn(...fields).map(({ name }) => name);

describe('a sensitivity label', () => {
  it('is parsed as Outlook and Exchange Online fold it', () => {
    const foldedLines = [
      `msip_labels: MSIP_Label_${GUID}_Enabled=true;`,
      ` MSIP_Label_${GUID}_SetDate=2026-06-03T15:09:46Z; `,
      ` MSIP_Label_${GUID}_Method=Standard;`,
      ` MSIP_Label_${GUID}_Name=Highly Confidential - All`,
      ' Employees;',
      ` MSIP_Label_${GUID}_SiteId=3dd8961f-e488-4e60-8e11-a82d994e183d;`,
      ` MSIP_Label_${GUID}_ContentBits=1`,
    ];
    assert.deepEqual(labelsIn(...foldedLines), [{ guid: GUID, name: 'Highly Confidential - All Employees' }]);
  });

  it('is listed beside others in the same field, unless it is disabled', () => {
    const label = (guid: string, enabled: string, name: string): string =>
      `MSIP_Label_${guid}_Enabled=${enabled};MSIP_Label_${guid}_Name=${name}`;
    assert.deepEqual(
      labelNames(`msip_labels: ${label(GUID, 'True', 'Secret')}; ${label(OTHER_GUID, 'true', 'Open')};`),
      ['Secret', 'Open'],
    );
    assert.deepEqual(
      labelNames(`msip_labels: ${label(GUID, 'False', 'Secret')}; ${label(OTHER_GUID, 'true', 'Open')}`),
      ['Open'],
    );
    assert.deepEqual(labelsIn(`msip_labels: MSIP_Label_${GUID.toUpperCase()}_Name=`), [
      { guid: GUID, name: '' },
    ]);
  });

  it('is parsed from one field per property, and from encoded words', () => {
    assert.deepEqual(
      labelNames(`msip_label_${GUID}_enabled: true`, `msip_label_${GUID}_name: Public-AIP 2.0`),
      ['Public-AIP 2.0'],
    );
    const encoded = Buffer.from(
      `MSIP_Label_${GUID}_Enabled=True;MSIP_Label_${GUID}_Name=Öffentlich`,
    ).toString('base64');
    assert.deepEqual(labelNames(`MSIP_Labels: =?utf-8?B?${encoded}?=`), ['Öffentlich']);
  });

  it('is not found if the field holds something else', () => {
    assert.deepEqual(
      labelsIn('msip_labels:', 'msip_labels: Secret; =;MSIP_Label_1_Name=x', 'msip_label_x: y'),
      [],
    );
  });

  it('is matched by name or GUID', () => {
    const labels = [{ guid: GUID, name: 'Highly Confidential' }];
    for (const label of ['highly confidential', '*confidential*', GUID.toUpperCase(), ['Secret', GUID], '*'])
      assert.ok(conditionHolds({ label }, {}, { labels }), String(label));
    for (const label of ['Confidential', OTHER_GUID])
      assert.ok(!conditionHolds({ label }, {}, { labels }), label);
    assert.ok(!conditionHolds({ label: '*' }));
  });
});
