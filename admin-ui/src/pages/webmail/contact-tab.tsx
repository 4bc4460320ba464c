/** The mailboxes of the contact page, the settings of upload links, and the sending limits of external users. */

import { Group, Stack, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { WEBMAIL_QUERIES } from '#ui/api/queries.ts';
import type { ContactSettings } from '#ui/api/types.ts';
import { useCan } from '#ui/auth/use-session.ts';
import { SecondaryButton } from '#ui/components/buttons.tsx';
import { TextField } from '#ui/components/fields.tsx';
import { Surface } from '#ui/components/layout.tsx';
import { Notice } from '#ui/components/notice.tsx';
import { PolicyForm, PolicySection } from '#ui/components/policy-form.tsx';
import { QueryResult } from '#ui/components/query-result.tsx';
import { RevealedSecret } from '#ui/components/revealed-secret.tsx';
import { SchemaFields } from '#ui/components/schema-fields.tsx';
import { Hint } from '#ui/components/text.tsx';
import type { Form } from '#ui/components/use-form.ts';
import { useContactSettings } from './use-webmail.ts';

const SCHEMA = { inputs: INPUTS.contact.setSettings.settings, topic: 'contact' };
const LIMITS = [
  'messagesPerHour',
  'megabytesPerDay',
  'storedMegabytes',
  'networkMessagesPerHour',
  'recipientMessagesPerHour',
  'codesPerHour',
] as const;

export function ContactTab() {
  const { t } = useTranslation();
  const can = useCan();
  const query = useContactSettings();
  return (
    <QueryResult query={query}>
      {({ settings, urls }) => (
        <>
          {urls.length > 0 && (
            <Surface title={t('contact.urls')}>
              <Stack gap="xs">
                {urls.map((url) => (
                  <RevealedSecret key={url} secret={url} />
                ))}
              </Stack>
            </Surface>
          )}
          {urls.length === 0 && settings.mailboxes.length > 0 && (
            <Notice tone="warn" title={t('contact.offline.title')}>
              {t('contact.offline.text')}
            </Notice>
          )}
          <PolicyForm
            key={JSON.stringify(settings)}
            policy={settings}
            readOnly={!can('contact.setSettings')}
            action={t('webmail.policy.save')}
            explanation={t('contact.saveText')}
            successMessage={t('webmail.policy.saved')}
            invalidates={WEBMAIL_QUERIES}
            onSave={(changed, reason) => api.contact.setSettings.mutate({ settings: changed, reason })}
          >
            {(form) => (
              <>
                <MailboxFields form={form} />
                <UploadFields form={form} />
                <PolicySection title={t('contact.limits')}>
                  <SchemaFields
                    {...SCHEMA}
                    form={form}
                    names={LIMITS}
                    topic="contact.limit"
                    description={t('contact.noLimit')}
                  />
                </PolicySection>
              </>
            )}
          </PolicyForm>
        </>
      )}
    </QueryResult>
  );
}

function MailboxFields({ form }: { readonly form: Form<ContactSettings> }) {
  const { t } = useTranslation();
  const { mailboxes } = form.values;
  const setMailboxes = (changed: ContactSettings['mailboxes']): void =>
    form.setValues({ mailboxes: changed });
  return (
    <Surface title={t('contact.page')}>
      <Stack gap="sm" align="stretch">
        <Hint>{t('contact.pageHelp')}</Hint>
        {[...mailboxes.entries()].map(([position, mailbox]) => (
          <Group key={position} align="flex-end">
            <TextField
              label={t('contact.label')}
              flex="1 1 12rem"
              {...INPUTS.contact.setSettings.settings.mailboxes.label}
              value={mailbox.label}
              onChange={(label) => setMailboxes(mailboxes.with(position, { ...mailbox, label }))}
            />
            <TextField
              label={t('contact.address')}
              flex="1 1 12rem"
              placeholder="office@example.com"
              value={mailbox.address}
              onChange={(address) => setMailboxes(mailboxes.with(position, { ...mailbox, address }))}
            />
            <SecondaryButton onClick={() => setMailboxes(mailboxes.toSpliced(position, 1))}>
              {t('contact.removeMailbox')}
            </SecondaryButton>
          </Group>
        ))}
        <Group>
          <SecondaryButton onClick={() => setMailboxes([...mailboxes, { address: '', label: '' }])}>
            {t('contact.addMailbox')}
          </SecondaryButton>
        </Group>
      </Stack>
    </Surface>
  );
}

function UploadFields({ form }: { readonly form: Form<ContactSettings> }) {
  const { t } = useTranslation();
  return (
    <PolicySection title={t('contact.links')}>
      <SchemaFields {...SCHEMA} form={form} names={['uploadLinks']} />
      <TextInput
        label={t('contact.uploadCommand')}
        description={t('contact.uploadCommandHelp', { command: `{${form.values.uploadCommand}}` })}
        {...form.parsed('uploadCommand', (text) => text.trim().toLowerCase())}
      />
      <SchemaFields {...SCHEMA} form={form} names={['uploadDays']} />
    </PolicySection>
  );
}
