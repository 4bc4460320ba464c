/**
 * How external users may start a conversation, and how much they may send: the mailboxes of the contact page, upload links
 * and the sending limits.
 */

import { z } from 'zod';
import { addressKey, getDomain } from '#domain/formats/address/address.ts';
import { defineSetting } from '#domain/kernel/setting.ts';
import { FIELD_MESSAGES } from '#domain/kernel/text/field-messages.ts';
import { commandWordSchema } from '#domain/partners/pdf/pdf-policy.ts';
import { sendingLimitsSchema, UNSET_SENDING_LIMITS } from './sending-limits.ts';

export const UPLOAD_DAYS_MAX = 365;

const mailboxSchema = z.strictObject({
  /** An address in one of our mail domains. The page never shows it. */
  address: z.string().trim().min(3).max(320),
  /** What visitors see, such as `Reception`. Unique within the domain. */
  label: z
    .string()
    .trim()
    .min(1)
    .max(80)
    .regex(/^[^\p{Cc}]*$/u, FIELD_MESSAGES.singleLine),
});

export const contactSettingsSchema = z.strictObject({
  /** A mail domain has a contact page if one of these is in it. */
  mailboxes: z.array(mailboxSchema).max(500).default([]),
  /** Turning this off also suspends the existing links. */
  uploadLinks: z.boolean().default(false),
  /** The subject command that adds an upload link to a message. */
  uploadCommand: commandWordSchema.default('upload'),
  /** How long a link is valid, unless an operator chooses another period for it. */
  uploadDays: z.number().int().min(1).max(UPLOAD_DAYS_MAX).default(14),
  ...sendingLimitsSchema.shape,
});

export type ContactSettings = z.infer<typeof contactSettingsSchema>;
export type ContactMailbox = z.infer<typeof mailboxSchema>;

export const contactSetting = defineSetting({
  name: 'contact',
  stream: 'contact/settings',
  event: 'ContactSettingsSet',
  field: 'settings',
  schema: contactSettingsSchema,
  initial: contactSettingsSchema.parse(UNSET_SENDING_LIMITS),
  validate({ mailboxes }) {
    const labels = mailboxes.map(({ address, label }) => `${getDomain(addressKey(address))} ${label}`);
    return new Set(labels).size < labels.length ? 'two-of-one-name' : null;
  },
  restore: (stored) => contactSettingsSchema.parse(stored),
  admin: {
    change: {
      name: 'contact.setSettings',
      access: 'rules',
      sensitiveAction: 'change-password-delivery',
      approvalExemption: ['uploadDays', ...Object.keys(sendingLimitsSchema.shape)],
    },
    audit: 'own-section',
  },
});
