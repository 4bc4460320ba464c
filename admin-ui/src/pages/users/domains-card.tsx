/** The mail domains that are ours: they decide what is incoming, outgoing and internal. */

import { ActionIcon, Button, Group, Select, Stack, Text, TextInput } from '@mantine/core';
import { IconTrash } from '@tabler/icons-react';
import { useMutation, useQuery } from '@tanstack/react-query';
import { type FormEvent, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { invalidate } from '../../api/query-client.ts';
import type { MailDomainRow } from '../../api/types.ts';
import { useMay } from '../../auth/use-session.ts';
import { ReasonDialog } from '../../components/form-dialog.tsx';
import { ErrorNotice } from '../../components/notice.tsx';
import { OrganisationChoice } from '../../components/organisation-choice.tsx';
import { Waiting } from '../../components/query-result.tsx';
import { RowList } from '../../components/row-list.tsx';
import { Surface } from '../../components/surface.tsx';
import { useAction } from '../../components/use-action.ts';

const DOMAINS_KEY = ['domains'];

export function DomainsCard() {
  const { t } = useTranslation();
  const may = useMay();
  const [removing, setRemoving] = useState<string | null>(null);
  const query = useQuery({ queryKey: DOMAINS_KEY, queryFn: () => api.people.domains.query() });
  return (
    <Surface title={t('domains.title')}>
      <Stack gap="sm">
        <Waiting query={query}>
          {(domains) => (
            <>
              {domains.length === 0 && (
                <Text size="sm" c="dimmed">
                  {t('domains.none')}
                </Text>
              )}
              <RowList
                name={t('domains.title')}
                rows={domains}
                columns={[{ label: t('list.domain'), value: (row) => row.domain }]}
                line={(row) => (
                  <DomainLine
                    key={row.domain}
                    row={row}
                    onRemove={may('people.removeDomain') ? () => setRemoving(row.domain) : null}
                  />
                )}
              />
            </>
          )}
        </Waiting>
        {may('people.addDomain') && <AddDomain />}
      </Stack>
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
    </Surface>
  );
}

function DomainLine({ row, onRemove }: { row: MailDomainRow; onRemove: (() => void) | null }) {
  const { t } = useTranslation();
  return (
    <Group justify="space-between" gap="sm">
      <div style={{ minWidth: 0, flex: '1 1 140px' }}>
        <Text size="sm" fw={600} truncate>
          {row.domain}
        </Text>
        <Text size="xs" c="dimmed">
          {t('domains.people', { count: row.people })}
        </Text>
      </div>
      <RecipientCheckChoice row={row} />
      {row.published !== null && <PublicationChoice domain={row.domain} published={row.published} />}
      <LanguageChoice row={row} />
      {onRemove && (
        <ActionIcon
          variant="subtle"
          color="gray.7"
          aria-label={t('domains.removeOf', { domain: row.domain })}
          onClick={onRemove}
        >
          <IconTrash size={18} />
        </ActionIcon>
      )}
    </Group>
  );
}

const LANGUAGES = ['en', 'de', 'nl', 'fr'] as const;

/** Of the status and the reports that the domain's people get. */
function LanguageChoice({ row }: { row: MailDomainRow }) {
  const { t } = useTranslation();
  const may = useMay();
  const choose = useAction(
    (language: MailDomainRow['language']) =>
      api.people.setDomainLanguage.mutate({ domain: row.domain, language }),
    { invalidates: [DOMAINS_KEY] },
  );
  return (
    <Select
      w={130}
      aria-label={t('domains.language', { domain: row.domain })}
      allowDeselect={false}
      disabled={!may('people.setDomainLanguage') || choose.isPending}
      value={row.language}
      onChange={(value) => choose.mutate((value ?? 'en') as MailDomainRow['language'])}
      data={LANGUAGES.map((value) => ({ value, label: t(`mailLanguage.${value}`) }))}
    />
  );
}

const CHECKS = ['mail-server', 'people', 'none'] as const;

/** Recipients whom nobody knows are refused at the door, so that no report goes to a forged sender. */
function RecipientCheckChoice({ row }: { row: MailDomainRow }) {
  const { t } = useTranslation();
  const may = useMay();
  const choose = useAction(
    (check: MailDomainRow['recipientCheck']) =>
      api.people.setRecipientCheck.mutate({ domain: row.domain, check }),
    { invalidates: [DOMAINS_KEY] },
  );
  return (
    <Select
      w={210}
      aria-label={t('domains.recipients', { domain: row.domain })}
      allowDeselect={false}
      disabled={!may('people.setRecipientCheck') || choose.isPending}
      value={row.recipientCheck}
      onChange={(value) => choose.mutate((value ?? 'mail-server') as MailDomainRow['recipientCheck'])}
      data={CHECKS.map((value) => ({ value, label: t(`domains.check.${value}`) }))}
    />
  );
}

/** Only where there is a key server. */
function PublicationChoice({ domain, published }: { domain: string; published: boolean }) {
  const { t } = useTranslation();
  const may = useMay();
  const choose = useAction((value: boolean) => api.people.setPublished.mutate({ domain, published: value }), {
    invalidates: [DOMAINS_KEY],
  });
  return (
    <Select
      w={210}
      aria-label={t('domains.keys', { domain })}
      allowDeselect={false}
      disabled={!may('people.setPublished') || choose.isPending}
      value={published ? 'yes' : 'no'}
      onChange={(value) => choose.mutate(value === 'yes')}
      data={[
        { value: 'yes', label: t('domains.published') },
        { value: 'no', label: t('domains.notPublished') },
      ]}
    />
  );
}

function AddDomain() {
  const { t } = useTranslation();
  const [domain, setDomain] = useState('');
  const [organisation, setOrganisation] = useState('');
  const add = useMutation({
    mutationFn: () =>
      api.people.addDomain.mutate({ domain: domain.trim(), ...(organisation !== '' && { organisation }) }),
    onSuccess: async () => {
      setDomain('');
      await invalidate(DOMAINS_KEY, ['organisations']);
    },
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (domain.trim()) add.mutate();
  };
  return (
    <form onSubmit={submit}>
      <Stack gap="sm">
        <Group align="flex-end" gap="sm">
          <TextInput
            flex="1 1 200px"
            label={t('domains.add')}
            placeholder="example.org"
            value={domain}
            onChange={(event) => setDomain(event.currentTarget.value)}
          />
          <OrganisationChoice
            label={t('organisations.owner')}
            none=""
            value={organisation}
            onChange={setOrganisation}
          />
          <Button type="submit" variant="default" loading={add.isPending}>
            {t('add')}
          </Button>
        </Group>
        <ErrorNotice error={add.error} />
      </Stack>
    </form>
  );
}
