/** One more webmail server: what to do on its machine, then the token that it has shown. */
import { Button, Code, Group, List, Stack, Text, Textarea, TextInput } from '@mantine/core';
import { useMutation } from '@tanstack/react-query';
import { type FormEvent, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '../../api/client.ts';
import { invalidate } from '../../api/query-client.ts';
import { useSession } from '../../auth/use-session.ts';
import { CopyTextButton } from '../../components/copy-text-button.tsx';
import { Dialog } from '../../components/dialog.tsx';
import { ErrorNotice, Notice } from '../../components/notice.tsx';
import { toast } from '../../components/toast.tsx';
import { useWebmailPolicy, WEBMAIL_KEY } from './use-webmail.ts';

const LINK_PORT = 8446;
/** `webmail` without settings (node/partners/webmail/start.ts). */
const TRY_OUT = { command: 'node deploy/sealgate.mjs webmail', url: 'http://127.0.0.1:8445/' } as const;
const START = 'sealgate webmail --config /etc/sealgate/sealgate.yaml';

/** Else a long line of the file makes the step wider than a telephone. */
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
  const isTryOut = useSession().mailbox;
  const url = useWebmailPolicy().data?.url;
  const [name, setName] = useState(isFirst ? 'dmz' : 'dmz-2');
  const [token, setToken] = useState('');
  const settings = settingsFor(url ? new URL(url).hostname : 'mail.example.com');
  const add = useMutation({
    mutationFn: () => api.webmail.addServer.mutate({ name, token, reason: '' }),
    async onSuccess() {
      toast(t('webmail.server.added', { name }));
      await invalidate(WEBMAIL_KEY);
      onClose();
    },
  });
  const submit = (event: FormEvent): void => {
    event.preventDefault();
    add.mutate();
  };
  return (
    <Dialog opened onClose={onClose} title={t('webmail.server.add')} size="lg">
      <form onSubmit={submit}>
        <Stack>
          {isFirst && isTryOut && (
            <Notice tone="calm" title={t('webmail.tryOut.title')}>
              {t('webmail.tryOut.text', { url: TRY_OUT.url })}
              <Code block my="xs" className="sg-long" style={WRAPPED}>
                {TRY_OUT.command}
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
            value={token}
            required
            autosize
            minRows={3}
            maxLength={2000}
            spellCheck={false}
            placeholder="SGW1.…"
            onChange={(event) => setToken(event.currentTarget.value)}
          />
          <TextInput
            label={t('webmail.server.name')}
            description={t('webmail.server.nameHelp')}
            value={name}
            required
            maxLength={40}
            pattern="[a-z0-9][a-z0-9\-]*"
            onChange={(event) => setName(event.currentTarget.value.toLowerCase())}
          />
          {!isFirst && <Text size="sm">{t('webmail.server.second')}</Text>}
          <ErrorNotice error={add.error} />
          <Group justify="flex-end">
            <Button variant="default" onClick={onClose}>
              {t('cancel')}
            </Button>
            <Button type="submit" loading={add.isPending}>
              {t('webmail.server.add')}
            </Button>
          </Group>
        </Stack>
      </form>
    </Dialog>
  );
}
