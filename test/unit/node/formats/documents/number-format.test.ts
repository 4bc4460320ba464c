/** Showing spreadsheet values in their number formats. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createNumberFormat } from '#node/formats/documents/number-format.ts';

const CUSTOM_FORMAT_ID = 164;
const PHONE_FORMAT = '[<=9999999]###\\-####;\\(###\\)\\ ###\\-####';

for (const [code, stored, shown] of [
  ['### ### ####', '4010232137', '401 023 2137'],
  ['###\\ ###\\ ####', '4.010232137E9', '401 023 2137'],
  ['???" "???" "????', '4010232137', '401 023 2137'],
  ['# ####', '4010232137', '401023 2137'],
  ['### ###', '12', '12'],
  ['000\\-00\\-0000', '78051120', '078-05-1120'],
  ['0000.00.000', '12345672', '0123.45.672'],
  ['00 000000" C "000', '15070649103', '15 070649 C 103'],
  ['000000000', '12345672', '012345672'],
  ['"PAT;0-"0000;[Red]0;;@', '12', 'PAT;0-0012'],
  ['"ID "General', '12', 'ID 12'],
  ['[Blue][$-809]000\\ 000_)', '1234', '001 234'],
  [PHONE_FORMAT, '5551234', '555-1234'],
  [PHONE_FORMAT, '4010232137', '4010232137'],
  ['dd/mm/yyyy;@', '18295', '1950-02-01'],
  ['dd/mm/yyyy', '111222333', '111222333'],
] as const)
  it(`shows ${stored} as ${shown} in the format ${code}`, () =>
    assert.equal(createNumberFormat(CUSTOM_FORMAT_ID, code, false)(stored), shown));

it('keeps the digits of amounts, hidden values and fractions', () => {
  for (const code of ['#,##0', '0.00', '0%', '0E+00', '# ?/?', ';;;', '"secret"', '@', 'h:mm', 'General'])
    assert.equal(createNumberFormat(CUSTOM_FORMAT_ID, code, false)('111222333'), '111222333', code);
  assert.equal(createNumberFormat(CUSTOM_FORMAT_ID, '000 000', false)('12.5'), '12.5');
});

it('formats the built-in date in both date systems', () => {
  const builtInDate = 14;
  assert.equal(createNumberFormat(builtInDate, undefined, false)('18295'), '1950-02-01');
  assert.equal(createNumberFormat(builtInDate, undefined, true)('18295'), '1954-02-02');
});
