/** Adds a webmail server. Shows the setup steps for its machine and asks for the token that it prints. */

import { Code, List, Textarea, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import { INPUTS } from '#ui/api/input-bounds.ts';
import { WEBMAIL_QUERIES } from '#ui/api/queries.ts';
import type { WebmailServerRow } from '#ui/api/types.ts';
import { CopyTextButton } from '#ui/components/buttons.tsx';
import { FormDialog } from '#ui/components/form-dialog.tsx';
import { BodyText } from '#ui/components/text.tsx';
import { useForm } from '#ui/components/use-form.ts';
import { useWebmailPolicy } from './use-webmail.ts';

const LINK_PORT = 8446;
const START_COMMAND = 'sealgate webmail --config /etc/sealgate/sealgate.yaml';

/** Without this, a long line in the file makes the step wider than a phone screen. */
const BLOCK = { display: 'block' };
const WRAPPED = { whiteSpace: 'pre-wrap' } as const;

const sampleSettings = (host: string): string => `hostname: ${host}
data: /var/lib/sealgate
webmail:
  address: 0.0.0.0
  port: 443
  tlsCertificate: /etc/sealgate/mail.pem
  tlsKey: /etc/sealgate/mail-key.pem
  linkAddress: 0.0.0.0
  linkPort: ${LINK_PORT}
  linkHost: 192.0.2.80
`;

export function ServerDialog({
  servers,
  onClose,
}: {
  servers: readonly WebmailServerRow[];
  onClose(): void;
}) {
  const { t } = useTranslation();
  const url = useWebmailPolicy().data?.url;
  const form = useForm({
    name: servers.some((server) => server.name === 'dmz') ? 'dmz-2' : 'dmz',
    token: '',
  });
  const { name, token } = form.values;
  const settings = sampleSettings(url ? new URL(url).hostname : 'mail.example.com');
  return (
    <FormDialog
      title={t('webmail.server.add')}
      size="lg"
      form={form}
      onClose={onClose}
      onSubmit={() => api.webmail.addServer.mutate({ name, token, reason: '' })}
      success={t('webmail.server.added', { name })}
      invalidates={WEBMAIL_QUERIES}
    >
      <List type="ordered" spacing="sm" size="sm" styles={{ itemWrapper: BLOCK, itemLabel: BLOCK }}>
        <List.Item>
          {t('webmail.step.settings')}
          <Code block my="xs" className="sg-long" style={WRAPPED}>
            {settings}
          </Code>
          <CopyTextButton text={settings} />
        </List.Item>
        <List.Item>
          {t('webmail.step.start')}
          <Code block my="xs" className="sg-long" style={WRAPPED}>
            {START_COMMAND}
          </Code>
          <CopyTextButton text={START_COMMAND} />
        </List.Item>
        <List.Item>{t('webmail.step.network', { port: LINK_PORT })}</List.Item>
        <List.Item>{t('webmail.step.token')}</List.Item>
      </List>
      <Textarea
        label={t('webmail.server.token')}
        {...form.field('token')}
        required
        autosize
        minRows={3}
        {...INPUTS.webmail.addServer.token}
        spellCheck={false}
        placeholder="SGW1.…"
      />
      <TextInput
        label={t('webmail.server.name')}
        description={t('webmail.server.nameHelp')}
        {...form.parsed('name', (text) => text.toLowerCase())}
        required
        {...INPUTS.webmail.addServer.name}
      />
      {servers.length > 0 && <BodyText>{t('webmail.server.second')}</BodyText>}
    </FormDialog>
  );
}
