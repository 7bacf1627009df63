using Eos.Identity;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>s3 key used ID…</c>, with which an S3 endpoint reports keys that have signed a request. The option
/// <c>hosts</c> has the address of each key's client, separated by spaces.
/// </summary>
internal sealed class RecordKeyUseOperation(AdminFacts admin, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var hosts = admin.Option("hosts").Split(' ');
        var keys = admin
            .Request.Arguments.Skip(1)
            .Select(
                (id, index) => new UsedCredential(CredentialIds.AccessKey + id, hosts.ElementAtOrDefault(index) ?? "")
            );
        return await new CredentialUseWriter(Facts, Context.AskInstanceAsync).WriteAsync(keys)
            ? new Report(Op, [], [])
            : new Unknown(Op, "the metadata store does not respond");
    }
}
