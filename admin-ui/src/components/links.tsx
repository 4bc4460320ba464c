/** Router links that look like Mantine's anchors and buttons. */
import { Anchor, type AnchorProps, Button, type ButtonProps, type ElementProps } from '@mantine/core';
import { createLink, linkOptions } from '@tanstack/react-router';

export const TextLink = createLink((props: AnchorProps & ElementProps<'a', keyof AnchorProps>) => (
  <Anchor {...props} />
));

export const ButtonLink = createLink((props: ButtonProps & ElementProps<'a', keyof ButtonProps>) => (
  <Button component="a" {...props} />
));

/** Link props for the page of a certificate or key. Its id has the form `technology/fingerprint`. */
export function certificateLink(id: string) {
  const [technology = '', fingerprint = ''] = id.split('/');
  return linkOptions({ to: '/certificates/$technology/$fingerprint', params: { technology, fingerprint } });
}
