/** The settings of one of our mail domains: how they are shown, and the dialogs that change or remove it. */

import type { TFunction } from 'i18next';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { AUDIT_QUERIES, USER_QUERIES } from '#ui/api/queries.ts';
import { invalidate, trpc } from '#ui/api/query-client.ts';
import type { MailDomainRow } from '#ui/api/types.ts';
import { FormDialog, ReasonDialog } from '#ui/components/form-dialog.tsx';
import type { Column } from '#ui/components/list-view.ts';
import { FIRST_ORGANISATION, organisationName } from '#ui/components/organisation-select.tsx';
import { SelectField } from '#ui/components/select-field.tsx';
import { MAIL_LANGUAGES } from '#ui/components/template-editor.tsx';
import { useForm } from '#ui/components/use-form.ts';

const RECIPIENT_CHECKS = INPUTS.people.setRecipientCheck.check;

/** Omits key publishing if there is no key server, and the organisation if there is only the first. */
export function domainColumns(rows: readonly MailDomainRow[], t: TFunction): Column<MailDomainRow>[] {
  const columns: (Column<MailDomainRow> | false)[] = [
    rows.some(({ organisation = FIRST_ORGANISATION }) => organisation !== FIRST_ORGANISATION) && {
      label: t('organisations.owner'),
      value: ({ organisation = FIRST_ORGANISATION }) => organisationName(organisation, t),
      filter: true,
    },
    { label: t('domains.people'), value: (row) => row.users },
    { label: t('domains.recipients'), value: (row) => t(`domains.check.${row.recipientCheck}`) },
    rows.some(({ published }) => published !== null) && {
      label: t('domains.keys'),
      value: (row) => t(row.published ? 'domains.published' : 'domains.notPublished'),
    },
    { label: t('domains.language'), value: (row) => t(`mailLanguage.${row.language}`) },
  ];
  return columns.filter((column) => column !== false);
}

export interface DomainTask {
  readonly action: 'edit' | 'remove';
  readonly row: MailDomainRow;
}

export function DomainDialog({ task, onClose }: { task: DomainTask | null; onClose(): void }) {
  const { t } = useTranslation();
  if (task === null) return null;
  if (task.action === 'edit') return <SettingsDialog row={task.row} onClose={onClose} />;
  const { domain } = task.row;
  return (
    <ReasonDialog
      title={t('domains.removeTitle')}
      explanation={t('domains.removeText', { domain })}
      action={t('domains.remove')}
      dangerous
      onClose={onClose}
      onConfirm={(reason) => api.people.removeDomain.mutate({ domain, reason })}
      success={t('people.withdrawn', { count: 1, address: domain })}
      invalidates={[...USER_QUERIES, ...AUDIT_QUERIES]}
    />
  );
}

function SettingsDialog({ row, onClose }: { row: MailDomainRow; onClose(): void }) {
  const { t } = useTranslation();
  const { domain } = row;
  const form = useForm({ check: row.recipientCheck, language: row.language, published: row.published });
  const { check, language, published } = form.values;
  // Only changed settings are sent, so that a colleague's change to another one is kept.
  async function save(): Promise<void> {
    try {
      if (check !== row.recipientCheck) await api.people.setRecipientCheck.mutate({ domain, check });
      if (language !== row.language) await api.people.setDomainLanguage.mutate({ domain, language });
      if (published !== null && published !== row.published)
        await api.people.setPublished.mutate({ domain, published });
    } finally {
      await invalidate(trpc.people.domains, ...AUDIT_QUERIES);
    }
  }
  return (
    <FormDialog
      title={t('domains.settingsOf', { domain })}
      action={t('seats.save')}
      onClose={onClose}
      onSubmit={save}
      success={t('domains.saved', { domain })}
    >
      <SelectField
        label={t('domains.recipients')}
        description={t('domains.recipientsHelp')}
        data={RECIPIENT_CHECKS.map((value) => ({ value, label: t(`domains.check.${value}`) }))}
        {...form.field('check')}
        data-autofocus
      />
      {published !== null && (
        <SelectField
          label={t('domains.keys')}
          description={t('domains.keysHelp')}
          data={[
            { value: 'true', label: t('domains.published') },
            { value: 'false', label: t('domains.notPublished') },
          ]}
          {...form.parsed('published', (text) => text === 'true')}
        />
      )}
      <SelectField
        label={t('domains.language')}
        description={t('domains.languageHelp')}
        data={MAIL_LANGUAGES.map((value) => ({ value, label: t(`mailLanguage.${value}`) }))}
        {...form.field('language')}
      />
    </FormDialog>
  );
}
