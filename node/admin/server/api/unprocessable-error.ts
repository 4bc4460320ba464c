/** Input that fits its schema but cannot be used. Unlike an `AdminRefusal`, it has the HTTP status 422 and no `refusal` in the response. */
import { TRPCError } from '@trpc/server';
import type { Message } from '#domain/kernel/text/message.ts';
import type { RefusalText } from './refusal-text.ts';

export class UnprocessableError extends TRPCError implements RefusalText {
  readonly messageCode: Message;
  constructor({ message, messageCode }: RefusalText) {
    super({ code: 'UNPROCESSABLE_CONTENT', message });
    this.messageCode = messageCode;
  }
}
