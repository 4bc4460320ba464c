/** The question before sending a message that would bounce, has lost a lock or has a doubtful recipient. */
const tabId = Number(new URLSearchParams(location.search).get('tab'));
const call = (method, argument) => messenger.runtime.sendMessage({ tabId, method, argument });

Promise.all([call('warnings'), translation]).then(([warnings, translate]) => {
  document.documentElement.lang = translate.language;
  document.getElementById('question').textContent = translate('confirm.title');
  for (const warning of warnings) {
    const paragraph = document.getElementById('warnings').appendChild(document.createElement('p'));
    paragraph.textContent = SealgateAddIn.describeWarning(warning, translate);
  }
  for (const choice of ['send', 'cancel']) {
    const button = document.getElementById(choice);
    button.textContent = translate(`confirm.${choice}`);
    button.addEventListener('click', () => call('answer', choice === 'send'));
  }
  document.addEventListener('keydown', ({ key }) => key === 'Escape' && call('answer', false));
  document.getElementById('cancel').focus();
});
