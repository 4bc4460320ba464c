/** What a key server needs to be asked. */
import { Button, Group, PasswordInput, Stack, TextInput } from '@mantine/core';
import { type FormEvent, useState } from 'react';
import { useTranslation } from 'react-i18next';
import type { KeySource } from '../../../api/types.ts';
import { Dialog } from '../../../components/dialog.tsx';
import { RadioChoice } from '../../../components/radio-choice.tsx';
import { AuthorityField, changedUser, StartTlsField } from '../../../components/server-fields.tsx';
import { splitPatterns } from './new-source.ts';

interface SourceDialogProps {
  readonly source: KeySource;
  /** Names of the others. */
  readonly taken: readonly string[];
  onClose(): void;
  onDone(source: KeySource): void;
}

export function SourceDialog({ source, taken, onClose, onDone }: SourceDialogProps) {
  const { t } = useTranslation();
  const [draft, setDraft] = useState(source);
  const [addresses, setAddresses] = useState(source.addresses.join(', '));
  const put = (change: Partial<KeySource>): void => setDraft({ ...draft, ...change } as KeySource);
  const isTaken = taken.some((name) => name.toLowerCase() === draft.name.trim().toLowerCase());
  const isServerMissing = 'server' in draft && !/^\w+:\/\/[^\s/]+\/?$/.test(draft.server);
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    if (isTaken || isServerMissing || draft.name.trim() === '') return;
    onDone({ ...draft, name: draft.name.trim(), addresses: splitPatterns(addresses) });
  };
  return (
    <Dialog opened onClose={onClose} title={t(`keyServers.kind.${source.kind}.name`)}>
      <form onSubmit={submit}>
        <Stack>
          <TextInput
            data-autofocus
            label={t('keyServers.name')}
            value={draft.name}
            maxLength={60}
            required
            error={isTaken ? t('keyServers.nameTaken') : undefined}
            onChange={(event) => put({ name: event.currentTarget.value })}
          />
          {'server' in draft && (
            <TextInput
              label={t('keyServers.server')}
              description={t(`keyServers.kind.${draft.kind}.server`)}
              value={draft.server}
              required
              onChange={(event) => put({ server: event.currentTarget.value.trim() })}
            />
          )}
          {draft.kind === 'ldap' && <DirectoryFields directory={draft} put={put} />}
          <TextInput
            label={t('keyServers.addresses')}
            description={t('keyServers.addressesHelp')}
            placeholder="partner.example, .example.org"
            value={addresses}
            onChange={(event) => setAddresses(event.currentTarget.value)}
          />
          <RadioChoice
            label={t('keyServers.trust')}
            value={String(draft.vouches)}
            onChange={(value) => put({ vouches: value === 'true' })}
            choices={{ false: t('keyServers.checkedLong'), true: t('keyServers.believedLong') }}
          />
          {'authority' in draft && (
            <AuthorityField value={draft.authority} onChange={(pem) => put({ authority: pem })} />
          )}
          <Group justify="flex-end">
            <Button variant="default" onClick={onClose}>
              {t('cancel')}
            </Button>
            <Button type="submit" disabled={isTaken || isServerMissing}>
              {t('keyServers.take')}
            </Button>
          </Group>
        </Stack>
      </form>
    </Dialog>
  );
}

type Directory = Extract<KeySource, { kind: 'ldap' }>;

function DirectoryFields({
  directory,
  put,
}: {
  directory: Directory;
  put(change: Partial<Directory>): void;
}) {
  const { t } = useTranslation();
  const { startTls, server, base, filter, user } = directory;
  return (
    <>
      {server.startsWith('ldap:') && (
        <StartTlsField value={startTls} onChange={(on) => put({ startTls: on })} />
      )}
      <TextInput
        label={t('keyServers.base')}
        description={t('keyServers.baseHelp')}
        placeholder="ou=people,dc=partner,dc=example"
        value={base}
        onChange={(event) => put({ base: event.currentTarget.value })}
      />
      <TextInput
        label={t('keyServers.filter')}
        description={t('keyServers.filterHelp')}
        placeholder="(mail=%a)"
        value={filter}
        onChange={(event) => put({ filter: event.currentTarget.value })}
      />
      <TextInput
        label={t('keyServers.user')}
        description={t('keyServers.userHelp')}
        autoComplete="off"
        value={user?.dn ?? ''}
        onChange={(event) => put({ user: changedUser(user, { dn: event.currentTarget.value }) })}
      />
      {user && (
        <PasswordInput
          label={t('keyServers.password')}
          description={t('keyServers.passwordHelp')}
          autoComplete="new-password"
          value={user.password}
          onChange={(event) => put({ user: changedUser(user, { password: event.currentTarget.value }) })}
        />
      )}
    </>
  );
}
