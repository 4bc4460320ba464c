/** The first step of the setup wizard: the organisation, its domains and the gateway's name. `tryOut` is demo mode. */

import i18next from 'i18next';
import { timeZone } from '#ui/components/time-zone.ts';
import { splitList } from '#ui/components/use-form.ts';
import { type Question, radioField, type StepValues, textField } from './question.ts';
import type { Answers, SetupState } from './use-setup.ts';

type Name =
  'organization' | 'language' | 'country' | 'timeZone' | 'domains' | 'hostname' | 'source' | 'crlUrl';
type Language = SetupState['organisation']['language'];

function authorityAnswer({ source, organization, country, crlUrl }: StepValues<Name>): Answers['authority'] {
  if (source === 'import') return { kind: 'import' };
  if (crlUrl.trim() === '') return null;
  return { kind: 'own', organization, country: country.trim().toUpperCase(), crlUrl };
}

export const organisationQuestion: Question<Name> = {
  isTestable: true,
  isAnswered: ({ organisation }) => Boolean(organisation),

  initialValues({ answers, tryOut, hostname, domains, organisation }) {
    const ca = answers.authority?.kind === 'own' ? answers.authority : null;
    const uiLanguage = i18next.resolvedLanguage ?? organisation.language;
    return {
      organization: answers.organisation?.name ?? ca?.organization ?? (tryOut ? '' : organisation.name),
      language: answers.organisation?.language ?? (tryOut ? uiLanguage : organisation.language),
      country:
        answers.organisation?.country ?? ca?.country ?? /-([A-Z]{2})$/.exec(navigator.language)?.[1] ?? '',
      timeZone: answers.timeZone ?? (tryOut ? Intl.DateTimeFormat().resolvedOptions().timeZone : timeZone()),
      domains: (answers.domains ?? (tryOut ? [] : domains)).join(', '),
      hostname: answers.hostname ?? (tryOut ? '' : hostname),
      source: answers.authority?.kind ?? 'own',
      crlUrl: ca?.crlUrl ?? '',
    };
  },

  fields: ({ hostname, source }, { authority: { mayBeNamed } }) => [
    textField('organization', ['organisation.name']),
    { name: 'language', type: 'language' },
    mayBeNamed && textField('country', ['organisation.country']),
    { name: 'timeZone', type: 'timeZone', paths: ['timeZone'] },
    textField('domains', ['domains']),
    textField('hostname', ['hostname']),
    !mayBeNamed && { name: 'authorityStays', type: 'notice', tone: 'calm', isAdvanced: true },
    mayBeNamed && radioField('source', ['own', 'import'], { isAdvanced: true }),
    mayBeNamed &&
      source === 'own' &&
      textField('crlUrl', ['authority.crlUrl'], {
        isAdvanced: true,
        placeholder: hostname && `http://${hostname.trim().toLowerCase()}/crl/internal.crl`,
      }),
  ],

  toAnswers: (values, { authority: { mayBeNamed } }) => ({
    organisation: {
      name: values.organization,
      language: values.language as Language,
      ...(mayBeNamed && { country: values.country.trim().toUpperCase() }),
    },
    timeZone: values.timeZone,
    domains: splitList(values.domains),
    hostname: values.hostname,
    ...(mayBeNamed && { authority: authorityAnswer(values) }),
  }),
};
