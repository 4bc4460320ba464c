/** Adds a webmail server. Shows the setup steps for its machine and asks for the token that it prints. */
import { Code, List, Textarea, TextInput } from '@mantine/core';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { useSession } from '../../auth/use-session.ts';
import { CopyTextButton } from '../../components/buttons.tsx';
import { FormDialog } from '../../components/form-dialog.tsx';
import { Notice } from '../../components/notice.tsx';
import { BodyText } from '../../components/text.tsx';
import { useForm } from '../../components/use-form.ts';
import { useWebmailPolicy, WEBMAIL_KEY } from './use-webmail.ts';

const LINK_PORT = 8446;
/** The defaults of `webmail` without a settings file (node/partners/webmail/start.ts). */
const DEMO = { command: 'node deploy/sealgate.mjs webmail', url: 'http://127.0.0.1:8445/' } as const;
const START = 'sealgate webmail --config /etc/sealgate/sealgate.yaml';

/** Without this, a long line in the file makes the step wider than a phone screen. */
const BLOCK = { display: 'block' };
const WRAPPED = { whiteSpace: 'pre-wrap' } as const;

const settingsFor = (host: string): string => `hostname: ${host}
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

export function ServerDialog({ isFirst, onClose }: { isFirst: boolean; onClose(): void }) {
  const { t } = useTranslation();
  const isDemo = useSession().mailbox;
  const url = useWebmailPolicy().data?.url;
  const form = useForm({ name: isFirst ? 'dmz' : 'dmz-2', token: '' });
  const { name, token } = form.values;
  const settings = settingsFor(url ? new URL(url).hostname : 'mail.example.com');
  return (
    <FormDialog
      title={t('webmail.server.add')}
      size="lg"
      onClose={onClose}
      onSubmit={() => api.webmail.addServer.mutate({ name, token, reason: '' })}
      success={t('webmail.server.added', { name })}
      invalidates={[WEBMAIL_KEY]}
    >
      {isFirst && isDemo && (
        <Notice tone="calm" title={t('webmail.tryOut.title')}>
          {t('webmail.tryOut.text', { url: DEMO.url })}
          <Code block my="xs" className="sg-long" style={WRAPPED}>
            {DEMO.command}
          </Code>
        </Notice>
      )}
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
            {START}
          </Code>
          <CopyTextButton text={START} />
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
        maxLength={2000}
        spellCheck={false}
        placeholder="SGW1.…"
      />
      <TextInput
        label={t('webmail.server.name')}
        description={t('webmail.server.nameHelp')}
        {...form.parsed('name', (text) => text.toLowerCase())}
        required
        maxLength={40}
        pattern="[a-z0-9][a-z0-9\-]*"
      />
      {!isFirst && <BodyText>{t('webmail.server.second')}</BodyText>}
    </FormDialog>
  );
}
