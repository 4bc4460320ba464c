/** The language in which an external user gets notifications and PDFs. */

import { useQuery } from '@tanstack/react-query';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { AUDIT_QUERIES } from '#ui/api/queries.ts';
import { trpc } from '#ui/api/query-client.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { Card } from '#ui/components/layout.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { useAction } from '#ui/components/use-action.ts';

const LANGUAGES = INPUTS.externalUsers.setLanguage.language;
type Language = (typeof LANGUAGES)[number];

/** Shown only for a user with a webmail account or a PDF password, where the language is stored. */
export function LanguageCard({ address }: { address: string }) {
  const { t } = useTranslation();
  const can = useCan();
  const { data: user } = useQuery(
    trpc.externalUsers.list.queryOptions(
      { search: address },
      { select: ({ rows }) => rows.find((row) => row.address.toLowerCase() === address.toLowerCase()) },
    ),
  );
  const save = useAction(
    (language: Language) => api.externalUsers.setLanguage.mutate({ address, language }),
    {
      success: t('person.language.saved'),
      invalidates: [trpc.externalUsers.list, ...AUDIT_QUERIES],
    },
  );
  if (!user) return null;
  const hasWebmailAccount = user.webmail !== null && user.webmail !== 'closed';
  if (!user.pdf && !hasWebmailAccount) return null;
  return (
    <Card title={t('person.language.title')}>
      <SelectField<Language | ''>
        label={t('person.language.label')}
        value={user.language ?? ''}
        onChange={(language) => language && save.mutate(language)}
        disabled={!can('externalUsers.setLanguage')}
        data={[
          ...(user.language ? [] : [{ value: '', label: t('person.language.automatic') }]),
          ...LANGUAGES.map((value) => ({ value, label: t(`pdf.language.${value}`) })),
        ]}
        maw={560}
      />
      <ErrorNotice error={save.error} />
    </Card>
  );
}
