/* The view of one service. */

const openServiceName = () => route.service.toLowerCase();
const loadService = () => loadInstances('name', openServiceName());

function diagnoseService(service) {
  const {name, mark, total, lost, failing, dns_returned: returned} = service;
  const problems = [], add = (key, itsMark, sentence, advice) =>
    problems.push({key, mark: itsMark, sentence, advice: formatAdvice(advice)});
  if (total === 0) add('left', mark, 'It has no instance.', 'Start that agent again, unless the service is retired.');
  if (mark === 'failed') {
    add('down', 'failed', `It has no passing instance${returned > 0 ? ', but DNS still hands out some' : ''}.`,
      adviseOnDown([service]));
  }
  if (failing > 0 && mark !== 'alive') {
    add('failing', 'warning', `${count(failing, 'instance')} ${failing === 1 ? 'fails its' : 'fail their'} checks.`,
      'Repair the server, or correct the check.');
  }
  if (lost > 0) {
    add('lost', 'warning', `It has lost ${count(lost, 'instance')}.`, ['Replace what is lost. If fewer instances are ' +
      'enough, run ', makeCommandFor('selkie deregister --lost', name), '.']);
  }
  return problems;
}

/* An instance without a port has no SRV record. */
function recordTypeOf({id, endpoint = id, member_address: memberAddress}) {
  const [, host, port] = /^[^:]*:?(.*):(.*)$/.exec(endpoint) ?? [];
  if (port !== 'none') return 'SRV';
  return (host || memberAddress).startsWith('[') ? 'AAAA' : 'A';
}

/* Returns the queries that this agent's DNS server answers with the instances, or says that there is no server. */
function describeQueries(name, instances) {
  if (agent.dns.length === 0) {
    return formatAdvice('This agent has no DNS server. With the setting `dns`, it would answer as shown here.');
  }
  const [, host, port] = /^\[?(.*?)]?:(\d+)$/.exec(agent.dns[0]);
  const server = {'0.0.0.0': '127.0.0.1', '::': '::1'}[host] ?? host;
  const describeQuery = (type) => make('p', '', makeCommand(`dig @${server} -p ${port} ${shellWord(name)} ${type}`));
  return [[...new Set(instances.map(recordTypeOf))].sort().map(describeQuery), makeNote('on ', memberLink(agent))];
}

function describeServiceView() {
  const name = openServiceName(), service = services.get(name);
  if (!service) return describeUnknown('service', name);
  const dnsName = `${name}.service.${agent.dns_domain}`, hasDnsName = !name.includes('.');
  const sentence = [`${describeScore(service)} in DNS`, hasDnsName && [' as ', make('code', '', dnsName)],
    `: ${countInstances(service)}.`];
  return [makeSubjectBanner({kind: 'service', name, mark: service.mark, sentence, problems: diagnoseService(service)}),
    isLoaded() ? describeInstances(listInstances(), memberColumn, service.total - service.dns_returned) : makeLoading(),
    make('div', {key: 'more', class: 'columns'},
      makeCard('details', 'DNS', null, makeFacts([
        ['Name', hasDnsName ? make('code', '', dnsName) : 'none, because the name of the service has a dot'],
        ['Query', hasDnsName && listInstances().length > 0 && describeQueries(dnsName, listInstances())]])),
      describeHistory((event) => event.service ? event.service.name.toLowerCase() === name : isOutageOf(event, name)))];
}

/* The timeline has no line for each instance of a member that is gone. */
const isOutageOf = ({type, member}, name) => ['member-failed', 'member-left'].includes(type) &&
  member.services.some((instance) => instance.name.toLowerCase() === name);
