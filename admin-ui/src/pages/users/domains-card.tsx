/** The gateway's mail domains, which determine whether a message is incoming, outgoing or internal. */

import { Group, Select, TextInput } from '@mantine/core';
import { IconTrash } from '@tabler/icons-react';
import { useMutation, useQuery } from '@tanstack/react-query';
import { useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { domainsQuery } from '../../api/queries.ts';
import { invalidate } from '../../api/query-client.ts';
import type { MailDomainRow } from '../../api/types.ts';
import { useCan } from '../../auth/use-session.ts';
import { IconButton, SecondaryButton } from '../../components/buttons.tsx';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { StackForm } from '../../components/forms.tsx';
import { Card } from '../../components/layout.tsx';
import { RowList } from '../../components/lists.tsx';
import { ErrorNotice } from '../../components/notice.tsx';
import { OrganisationSelect } from '../../components/organisation-select.tsx';
import { QueryResult } from '../../components/query-result.tsx';
import { MAIL_LANGUAGES } from '../../components/template-editor.tsx';
import { Caption, Hint, RowTitle } from '../../components/text.tsx';
import { useAction } from '../../components/use-action.ts';
import { useForm } from '../../components/use-form.ts';

const DOMAINS_KEY = domainsQuery.queryKey;

export function DomainsCard() {
  const { t } = useTranslation();
  const can = useCan();
  const [removing, setRemoving] = useState<string | null>(null);
  const query = useQuery(domainsQuery);
  return (
    <Card title={t('domains.title')}>
      <QueryResult query={query}>
        {(domains) => (
          <RowList
            name={t('domains.title')}
            rows={domains}
            columns={[{ label: t('list.domain'), value: (row) => row.domain }]}
            renderRow={(row) => (
              <DomainItem
                key={row.domain}
                row={row}
                onRemove={can('people.removeDomain') ? () => setRemoving(row.domain) : null}
              />
            )}
            empty={<Hint>{t('domains.none')}</Hint>}
          />
        )}
      </QueryResult>
      {can('people.addDomain') && <AddDomain />}
      <ReasonDialog
        opened={removing !== null}
        title={t('domains.removeTitle')}
        explanation={t('domains.removeText', { domain: removing ?? '' })}
        action={t('domains.remove')}
        dangerous
        onClose={() => setRemoving(null)}
        onConfirm={(reason) => api.people.removeDomain.mutate({ domain: removing ?? '', reason })}
        invalidates={[DOMAINS_KEY]}
      />
    </Card>
  );
}

function DomainItem({ row, onRemove }: { row: MailDomainRow; onRemove: (() => void) | null }) {
  const { t } = useTranslation();
  return (
    <Group justify="space-between" gap="sm">
      <div style={{ minWidth: 0, flex: '1 1 140px' }}>
        <RowTitle truncate>{row.domain}</RowTitle>
        <Caption>{t('domains.people', { count: row.people })}</Caption>
      </div>
      <DomainSettings row={row} />
      {onRemove && (
        <IconButton
          icon={IconTrash}
          label={t('domains.removeOf', { domain: row.domain })}
          onClick={onRemove}
        />
      )}
    </Group>
  );
}

const CHECKS = ['mail-server', 'people', 'none'] as const;

function DomainSettings({ row: { domain, recipientCheck, published, language } }: { row: MailDomainRow }) {
  const { t } = useTranslation();
  const can = useCan();
  return (
    <>
      {/* Unknown recipients are rejected during the SMTP session, so that no bounce goes to a forged sender. */}
      <SettingSelect
        w={210}
        label={t('domains.recipients', { domain })}
        readOnly={!can('people.setRecipientCheck')}
        value={recipientCheck}
        data={CHECKS.map((value) => ({ value, label: t(`domains.check.${value}`) }))}
        onSave={(check) => api.people.setRecipientCheck.mutate({ domain, check })}
      />
      {/* Null if there is no key server. */}
      {published !== null && (
        <SettingSelect
          w={210}
          label={t('domains.keys', { domain })}
          readOnly={!can('people.setPublished')}
          value={published ? 'yes' : 'no'}
          data={[
            { value: 'yes', label: t('domains.published') },
            { value: 'no', label: t('domains.notPublished') },
          ]}
          onSave={(value) => api.people.setPublished.mutate({ domain, published: value === 'yes' })}
        />
      )}
      {/* The language of the status texts and reports that the domain's users receive. */}
      <SettingSelect
        w={130}
        label={t('domains.language', { domain })}
        readOnly={!can('people.setDomainLanguage')}
        value={language}
        data={MAIL_LANGUAGES.map((value) => ({ value, label: t(`mailLanguage.${value}`) }))}
        onSave={(value) => api.people.setDomainLanguage.mutate({ domain, language: value })}
      />
    </>
  );
}

interface SettingSelectProps<Value> {
  readonly w: number;
  readonly label: string;
  readonly readOnly: boolean;
  readonly value: Value;
  readonly data: readonly { value: Value; label: string }[];
  onSave(value: Value): Promise<unknown>;
}

/** Saves a choice as soon as it is made. */
function SettingSelect<Value extends string>({
  label,
  readOnly,
  onSave,
  ...select
}: SettingSelectProps<Value>) {
  const save = useAction(onSave, { invalidates: [DOMAINS_KEY] });
  return (
    <>
      <Select<string>
        {...select}
        aria-label={label}
        disabled={readOnly || save.isPending}
        onChange={(value) => save.mutate(value as Value)}
      />
      <ErrorNotice error={save.error} />
    </>
  );
}

function AddDomain() {
  const { t } = useTranslation();
  const form = useForm({ domain: '', organisation: '' });
  const { domain, organisation } = form.values;
  const add = useMutation({
    mutationFn: () =>
      api.people.addDomain.mutate({ domain: domain.trim(), ...(organisation !== '' && { organisation }) }),
    onSuccess: async () => {
      form.setValues({ domain: '' });
      await invalidate(DOMAINS_KEY, ['organisations']);
    },
  });
  const submit = form.onSubmit(() => {
    if (domain.trim()) add.mutate();
  });
  return (
    <StackForm onSubmit={submit} gap="sm">
      <Group align="flex-end" gap="sm">
        <TextInput
          flex="1 1 200px"
          label={t('domains.add')}
          placeholder="example.org"
          {...form.field('domain')}
        />
        <OrganisationSelect label={t('organisations.owner')} none="" {...form.field('organisation')} />
        <SecondaryButton type="submit" loading={add.isPending}>
          {t('add')}
        </SecondaryButton>
      </Group>
      <ErrorNotice error={add.error} />
    </StackForm>
  );
}
