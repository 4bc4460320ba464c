/** The body and the attachments of a message in the demo mailbox. */
import { Anchor, Button, Group, Text } from '@mantine/core';
import { IconPaperclip } from '@tabler/icons-react';
import { useEffect, useState } from 'react';
import { useTranslation } from 'react-i18next';
import { api } from '#ui/api/client.ts';
import type { MailboxMessage } from '#ui/api/types.ts';
import { actionProps, RowButton } from '#ui/components/buttons.tsx';
import { saveFile } from '#ui/components/files.ts';
import { formatBytes } from '#ui/components/format.tsx';
import { ErrorNotice } from '#ui/components/notice.tsx';
import { Caption, LongText } from '#ui/components/text.tsx';
import { useAction } from '#ui/components/use-action.ts';

/** Captured, so that `split` puts the URLs at the odd positions. Punctuation at the end belongs to the sentence. */
const URL_IN_TEXT = /(https?:\/\/[^\s<>"]*[^\s<>".,;:!?)])/;

/** `reading` is the message as its recipient would see it, after decryption. */
export function MessageBody({ message: { id, reading } }: { message: MailboxMessage }) {
  const { t } = useTranslation();
  if (reading.encryption === 'not-opened') return <Text>{t('mailbox.reading.closed')}</Text>;
  if (reading.hasHtml) return <HtmlBody id={id} />;
  const text = reading.text.trim() || t('mailbox.reading.none');
  return (
    <Text className="sg-long" style={{ whiteSpace: 'pre-wrap' }}>
      {text.split(URL_IN_TEXT).map((segment, index) =>
        index % 2 === 0 ? (
          segment
        ) : (
          // biome-ignore lint/suspicious/noArrayIndexKey: the pieces of a text never move.
          <Anchor key={index} href={segment} target="_blank" rel="noopener noreferrer" underline="always">
            {segment}
          </Anchor>
        ),
      )}
    </Text>
  );
}

/** The server sanitises the HTML. The frame runs no scripts, so sharing our origin only lets this page measure it. */
function HtmlBody({ id }: { id: string }) {
  const { t } = useTranslation();
  const [content, setContent] = useState<HTMLElement>();
  const [height, setHeight] = useState<number>();
  useEffect(() => {
    if (!content) return;
    const observer = new ResizeObserver(() => setHeight(Math.ceil(content.getBoundingClientRect().height)));
    observer.observe(content);
    return () => observer.disconnect();
  }, [content]);
  return (
    <iframe
      className="sg-mailbox-frame"
      title={t('mailbox.reading.body')}
      src={`/demo-mailbox/${id}/body`}
      sandbox="allow-same-origin allow-popups allow-popups-to-escape-sandbox"
      height={height}
      onLoad={({ currentTarget }) => setContent(currentTarget.contentDocument?.documentElement)}
    />
  );
}

export function Attachments({ message: { id, reading } }: { message: MailboxMessage }) {
  return reading.attachments.map((attachment, index) => (
    <Attachment key={attachment.name} id={id} index={index} attachment={attachment} />
  ));
}

interface AttachmentProps {
  readonly id: string;
  readonly index: number;
  readonly attachment: MailboxMessage['reading']['attachments'][number];
}

function Attachment({ id, index, attachment: { name, sizeBytes, isViewable } }: AttachmentProps) {
  const { t } = useTranslation();
  const save = useAction(async () => saveFile(await api.mailbox.download.query({ id, attachment: index })));
  return (
    <>
      <Group gap="xs">
        <IconPaperclip size={16} aria-hidden />
        <LongText>{name}</LongText>
        <Caption>{formatBytes(sizeBytes)}</Caption>
        {isViewable && (
          <Button
            component="a"
            size="compact-sm"
            href={`/demo-mailbox/${id}/attachments/${index}`}
            target="_blank"
            rel="noopener"
            aria-label={t('mailbox.openFile', { name })}
          >
            {t('mailbox.open')}
          </Button>
        )}
        <RowButton {...actionProps(save)} aria-label={t('mailbox.saveFile', { name })}>
          {t('mailbox.save')}
        </RowButton>
      </Group>
      <ErrorNotice error={save.error} />
    </>
  );
}
