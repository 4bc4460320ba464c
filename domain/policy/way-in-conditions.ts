/** Conditions about how a mail came in. */

import { compilePatterns } from '#domain/formats/patterns/pattern.ts';
import { type ConditionRow, text } from './condition-row.ts';

export const listener: ConditionRow<string> = {
  since: 1,
  schema: text,
  test: (asked) => (mail) => mail.listener === asked,
  sees: (mail) => mail.listener,
  field: { type: 'text' },
  begin: 'inside',
  texts: {
    en: { name: 'Came in at', says: 'it came in at “{{value}}”' },
    de: { name: 'Kam an bei', says: 'sie kam an bei „{{value}}“' },
    nl: { name: 'Kwam binnen bij', says: 'de mail kwam binnen bij ‘{{value}}’' },
  },
};

export const submittedBy: ConditionRow<string> = {
  since: 2,
  schema: text,
  test: (asked) => {
    const matches = compilePatterns(asked, 'text');
    return ({ submittedBy: device }) => device !== undefined && matches(device);
  },
  sees: (mail) => mail.submittedBy ?? '',
  field: { type: 'text' },
  begin: 'scanner',
  texts: {
    en: { name: 'Device or relay', says: 'the device “{{value}}” brought it' },
    de: { name: 'Gerät oder Relay', says: 'das Gerät „{{value}}“ hat sie gebracht' },
    nl: { name: 'Apparaat of relay', says: 'het apparaat ‘{{value}}’ heeft de mail gebracht' },
  },
};
