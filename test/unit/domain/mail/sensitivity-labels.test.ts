/** Microsoft 365 sensitivity labels, in the forms in which messages carry them. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { parseHeader } from '#domain/formats/mime/header.ts';
import { sensitivityLabels } from '#domain/mail/properties.ts';
import { conditionHolds } from '../policy/facts.ts';

const A = '88914ebd-7e6c-4e12-a031-a9906be2db14';
const B = 'f265efc6-e181-49d6-80f4-fae95cf838a0';

const labelsIn = (...fields: string[]) => {
  const header = parseHeader(Buffer.from(`${fields.join('\r\n')}\r\n`), 0);
  assert.ok(header);
  return sensitivityLabels(header);
};
const names = (...fields: string[]): string[] => labelsIn(...fields).map(({ name }) => name);

describe('a sensitivity label', () => {
  it('is parsed as Outlook and Exchange Online fold it', () => {
    const written = [
      `msip_labels: MSIP_Label_${A}_Enabled=true;`,
      ` MSIP_Label_${A}_SetDate=2026-06-03T15:09:46Z; `,
      ` MSIP_Label_${A}_Method=Standard;`,
      ` MSIP_Label_${A}_Name=Highly Confidential - All`,
      ' Employees;',
      ` MSIP_Label_${A}_SiteId=3dd8961f-e488-4e60-8e11-a82d994e183d;`,
      ` MSIP_Label_${A}_ContentBits=1`,
    ];
    assert.deepEqual(labelsIn(...written), [{ guid: A, name: 'Highly Confidential - All Employees' }]);
  });

  it('counts for every organisation, unless it is disabled', () => {
    const label = (guid: string, enabled: string, name: string): string =>
      `MSIP_Label_${guid}_Enabled=${enabled};MSIP_Label_${guid}_Name=${name}`;
    assert.deepEqual(names(`msip_labels: ${label(A, 'True', 'Secret')}; ${label(B, 'true', 'Open')};`), [
      'Secret',
      'Open',
    ]);
    assert.deepEqual(names(`msip_labels: ${label(A, 'False', 'Secret')}; ${label(B, 'true', 'Open')}`), [
      'Open',
    ]);
    assert.deepEqual(labelsIn(`msip_labels: MSIP_Label_${A.toUpperCase()}_Name=`), [{ guid: A, name: '' }]);
  });

  it('is parsed from one field per property, and from encoded words', () => {
    assert.deepEqual(names(`msip_label_${A}_enabled: true`, `msip_label_${A}_name: Public-AIP 2.0`), [
      'Public-AIP 2.0',
    ]);
    const encoded = Buffer.from(`MSIP_Label_${A}_Enabled=True;MSIP_Label_${A}_Name=Öffentlich`).toString(
      'base64',
    );
    assert.deepEqual(names(`MSIP_Labels: =?utf-8?B?${encoded}?=`), ['Öffentlich']);
  });

  it('is not found if the field holds something else', () => {
    assert.deepEqual(
      labelsIn('msip_labels:', 'msip_labels: Secret; =;MSIP_Label_1_Name=x', 'msip_label_x: y'),
      [],
    );
  });

  it('is matched by name or GUID', () => {
    const labels = [{ guid: A, name: 'Highly Confidential' }];
    for (const label of ['highly confidential', '*confidential*', A.toUpperCase(), ['Secret', A], '*'])
      assert.ok(conditionHolds({ label }, {}, { labels }), String(label));
    for (const label of ['Confidential', B]) assert.ok(!conditionHolds({ label }, {}, { labels }), label);
    assert.ok(!conditionHolds({ label: '*' }));
  });
});
