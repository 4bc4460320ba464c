/**
 * The add-in's pane, for Thunderbird's popup and Outlook's task pane. It needs pane.css.
 *
 *     const pane = SealgatePane.mount(document.body, session, SealgateAddIn.translator(texts, locale));
 *     pane.refresh(); // Whenever the draft may have changed.
 *
 * `session` is a Session (see session.js), or a proxy for one.
 */
// biome-ignore lint/correctness/noUnusedVariables: the global that this script defines
var SealgatePane = (() => {
  const SVG = 'http://www.w3.org/2000/svg';
  const CIRCLE = 'M10 2.5a7.5 7.5 0 1 0 0 15a7.5 7.5 0 0 0 0-15z';
  const ICONS = {
    locked: 'M4.5 9h11v8.5h-11zM7 9V6a3 3 0 0 1 6 0v3M10 12.5v1.5',
    unencrypted: 'M2.5 9h11v8.5h-11zM11 9V5.5a3.25 3.25 0 0 1 6.5 0V7',
    bounce: `${CIRCLE}M7.2 7.2l5.6 5.6M12.8 7.2l-5.6 5.6`,
    undecided: `${CIRCLE}M7.8 8a2.2 2.2 0 1 1 3.2 2c-.7.4-1 .7-1 1.4M10 14v.1`,
    internal: 'M2.5 10L10 3l7.5 7M4.5 8.5V17h11V8.5M8.5 17v-4.5h3V17',
  };
  const RETRY_PHASES = ['unreachable', 'rate-limited', 'header-failed'];

  function element(tag, properties, ...children) {
    const node = Object.assign(document.createElement(tag), properties);
    node.append(...children);
    return node;
  }

  function icon(name) {
    const svg = document.createElementNS(SVG, 'svg');
    svg.setAttribute('viewBox', '0 0 20 20');
    svg.setAttribute('aria-hidden', 'true');
    svg.appendChild(document.createElementNS(SVG, 'path')).setAttribute('d', ICONS[name]);
    return svg;
  }

  function recipientRow({ address, result, isLocked }, translate) {
    const kind = isLocked ? 'locked' : result;
    const words = element('span', { className: 'result' }, translate(`result.${result}`));
    const text = element('div', {}, element('bdi', { className: 'address' }, address), ' ', words);
    return element('li', { className: kind }, icon(kind), text);
  }

  /** `answer` gets the call to the session that the user chose. */
  function questionCard(question, index, session, translate, answer) {
    const { kind, code, suggestion } = question;
    const text = element(
      'p',
      { id: `question-${index}` },
      SealgateAddIn.describeQuestion(question, translate)
    );
    const button = (action, label, call) => {
      const node = element('button', { type: 'button', id: `${action}-${index}` }, translate(label));
      node.setAttribute('aria-describedby', text.id);
      node.addEventListener('click', () => answer(call));
      return node;
    };
    const row = element(
      'div',
      { className: 'row' },
      button('keep', 'question.keep', () => session.confirm([code]))
    );
    if (suggestion || kind === 'list') {
      const correct = button('correct', suggestion ? 'question.use' : 'question.moveToBcc', () =>
        session.correct(code)
      );
      correct.className = 'primary';
      row.prepend(correct);
    }
    return element('div', { className: 'question' }, text, row);
  }

  /** The two steps of the sign-in. The code field is always there, because a popup closes while the user reads her mail. */
  function signInForm(session, translate, onSignedIn) {
    const intro = element('p', {});
    const request = element('button', { type: 'button', id: 'request-code' }, translate('signIn.request'));
    const code = element('input', { id: 'code', required: true, autocomplete: 'one-time-code' });
    code.inputMode = 'numeric';
    const submit = element('button', { id: 'sign-in', className: 'primary' }, translate('signIn.submit'));
    const outcome = element('p', { id: 'sign-in-outcome' });
    outcome.setAttribute('role', 'status');
    const label = element('label', { htmlFor: 'code' }, translate('signIn.code'));
    const row = element('div', { className: 'row' }, code, submit);
    const form = element('form', { hidden: true }, intro, request, label, row, outcome);
    let isBusy = false;

    async function attempt(call, onSuccess) {
      if (isBusy) return;
      isBusy = true;
      outcome.textContent = '';
      const error = await call().catch(() => 'unreachable');
      isBusy = false;
      outcome.className = error ? 'error' : '';
      if (error) outcome.textContent = translate(`error.${error}`);
      else onSuccess();
    }

    request.addEventListener('click', () =>
      attempt(
        () => session.requestCode(),
        () => {
          outcome.textContent = translate('signIn.sent');
          code.focus();
        }
      )
    );
    form.addEventListener('submit', (event) => {
      event.preventDefault();
      attempt(
        () => session.submitCode(code.value),
        () => {
          code.value = '';
          onSignedIn();
        }
      );
    });
    return { form, intro };
  }

  /**
   * @param {HTMLElement} root
   * @param {Session} session
   * @param {Translate & { language: string }} translate
   * @returns {{ refresh: (options?: { force?: boolean }) => Promise<void>, peek: () => Promise<View> }}
   */
  function mount(root, session, translate) {
    const toggle = element('input', { type: 'checkbox', id: 'encrypt', disabled: true });
    toggle.setAttribute('role', 'switch');
    toggle.setAttribute('aria-describedby', 'encrypt-hint');
    const hint = element('p', { id: 'encrypt-hint', className: 'hint' });
    const notice = element('p', { id: 'notice' });
    const earlierLocks = element('p', { className: 'hint', hidden: true }, translate('earlierLocks'));
    const list = element('ul', { id: 'recipients', hidden: true });
    list.setAttribute('aria-label', translate('recipients'));
    const questions = element('div', { id: 'questions', tabIndex: -1 });
    const answerError = element('p', { className: 'error' });
    const unchecked = element('p', { className: 'hint', hidden: true }, translate('question.unchecked'));
    const results = element('div', {}, notice, earlierLocks, questions, answerError, list, unchecked);
    results.setAttribute('aria-live', 'polite');
    const retry = element('button', { type: 'button', id: 'retry', hidden: true }, translate('retry'));
    const signIn = signInForm(session, translate, () => refresh().then(() => toggle.focus()));
    const account = element('span', {});
    const signOut = element('button', { type: 'button', id: 'sign-out' }, translate('signOut'));
    const footer = element('div', { className: 'account', hidden: true }, account, signOut);
    const label = element('label', { className: 'switch' }, toggle, translate('encrypt'));
    const heading = element('h1', {}, translate('title'));
    const pane = element('main', { className: 'sealgate' }, heading, label, hint, results);
    pane.append(retry, signIn.form, footer);
    document.documentElement.lang = translate.language;
    document.title = translate('title');
    root.append(pane);
    let latest = 0;
    let rendered = '';

    /** @param {View} view */
    function render(view) {
      toggle.checked = view.encrypt && view.hasButton;
      // A screen reader would announce an unchanged list again.
      if (JSON.stringify(view) === rendered) return;
      rendered = JSON.stringify(view);
      toggle.disabled = !view.hasButton;
      hint.hidden = !view.hasButton;
      hint.textContent = translate(view.encrypt ? 'encryptOn' : 'encryptOff');
      notice.hidden = view.phase === 'ready';
      notice.textContent = notice.hidden ? '' : translate(`phase.${view.phase}`, { address: view.from });
      earlierLocks.hidden = !view.hasEarlierLocks || view.phase === 'checking';
      const cards = (view.questions ?? []).map((question, index) =>
        questionCard(question, index, session, translate, answer)
      );
      questions.replaceChildren(...cards);
      answerError.textContent = '';
      unchecked.hidden = view.questions !== null;
      list.hidden = view.recipients.length === 0;
      list.replaceChildren(...view.recipients.map((recipient) => recipientRow(recipient, translate)));
      retry.hidden = !RETRY_PHASES.includes(view.phase);
      signIn.form.hidden = view.phase !== 'signed-out';
      signIn.intro.textContent = translate('signIn.intro', { address: view.from });
      footer.hidden = !view.isSignedIn;
      account.textContent = translate('signedIn', { address: view.from });
      pane.dataset.phase = view.phase;
    }

    /** Shows the view unless a later one has been requested. If the client fails, the pane claims nothing. */
    async function show(pending) {
      latest += 1;
      const own = latest;
      const view = await pending.catch(() => ({
        phase: 'header-failed',
        from: '',
        hasButton: false,
        encrypt: false,
        recipients: [],
        questions: [],
      }));
      if (own === latest) render(view);
      return view;
    }

    async function refresh(options) {
      await show(session.refresh(options));
    }

    /** The focus does not move to another question's button, where a second key press would answer it unread. */
    async function answer(call) {
      try {
        await call();
      } catch {
        answerError.textContent = translate('question.failed');
        return;
      }
      await show(session.peek());
      questions.focus();
      await refresh();
    }

    toggle.addEventListener('click', async (event) => {
      // The switch moves only when the header is set.
      const isOn = toggle.checked;
      event.preventDefault();
      await new Promise((resolve) => setTimeout(resolve));
      const view = await show(session.setEncrypt(isOn));
      if (view.phase !== 'header-failed') await refresh();
    });
    retry.addEventListener('click', () => refresh({ force: true }));
    signOut.addEventListener('click', () => show(session.signOut().then(() => session.peek())));
    show(session.peek()).then(() => refresh({ force: true }));
    return { refresh, peek: () => show(session.peek()) };
  }

  return { mount };
})();
