/** The history of one certificate, key, user, rule or operator, newest first. */
import { Button, TextInput } from '@mantine/core';
import { IconHistory } from '@tabler/icons-react';
import { getRouteApi } from '@tanstack/react-router';
import { useTranslation } from 'react-i18next';
import { INPUTS } from '#ui/api/input-bounds.ts';
import type { HistorySubject } from '#ui/auth/history-link.tsx';
import { InlineForm } from '#ui/components/forms.tsx';
import { EmptyList, PageHeader } from '#ui/components/layout.tsx';
import { TextLink } from '#ui/components/links.tsx';
import { OrganisationSelect } from '#ui/components/organisation-select.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { HistoryTable } from './history-table.tsx';

const SUBJECT_KINDS: readonly HistorySubject['of'][] = [
  'rule',
  'person',
  'domain',
  'operator',
  'certificate',
  'key',
];
const route = getRouteApi('/log/history');

export function HistoryPage() {
  const { t } = useTranslation();
  const search = route.useSearch();
  const subject = {
    of: SUBJECT_KINDS.find((kind) => kind === search.of) ?? 'rule',
    id: search.id ?? '',
    organisation: search.organisation,
  };
  return (
    <>
      <PageHeader title={t('past.history.title')} lead={t('past.history.lead')} />
      <SubjectForm key={JSON.stringify(subject)} subject={subject} />
      {subject.id === '' ? (
        <EmptyList icon={IconHistory} topic="past.history.choose" />
      ) : (
        <HistoryTable subject={subject} />
      )}
      {subject.of === 'operator' && subject.id !== '' && (
        <BodyText>
          <TextLink to="/log" search={{ actor: `operator/${subject.id}` }}>
            {t('past.history.doneBy', { name: subject.id })}
          </TextLink>
        </BodyText>
      )}
    </>
  );
}

function SubjectForm({ subject }: { subject: HistorySubject }) {
  const { t } = useTranslation();
  const navigate = route.useNavigate();
  const form = useForm(subject);
  const { of, id, organisation } = form.values;
  const submit = form.onSubmit(() => {
    void navigate({ search: { of, id: id.trim(), organisation: of === 'rule' ? organisation : undefined } });
  });
  return (
    <InlineForm onSubmit={submit}>
      <SelectField
        flex="1 1 140px"
        label={t('past.history.what')}
        data={SUBJECT_KINDS.map((value) => ({ value, label: t(`past.thing.${value}`) }))}
        {...form.field('of')}
      />
      <TextInput
        flex="3 1 220px"
        label={t('past.history.id')}
        {...INPUTS.audit.history.id}
        {...form.field('id')}
      />
      {of === 'rule' && (
        <OrganisationSelect
          label={t('organisation.whoseRules')}
          emptyLabel={t('organisation.commonRules')}
          value={organisation ?? ''}
          onChange={(name) => form.setValues({ organisation: name || undefined })}
        />
      )}
      <Button type="submit" disabled={id.trim() === ''}>
        {t('past.show')}
      </Button>
    </InlineForm>
  );
}
