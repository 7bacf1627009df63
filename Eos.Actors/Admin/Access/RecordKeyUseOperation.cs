using System.Collections.Immutable;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>s3 key used ID…</c>, with which an S3 endpoint reports keys that have signed a request. All times are
/// stored by one write, without an entry in the change log. A key whose use was recorded recently is skipped.
/// </summary>
internal sealed class RecordKeyUseOperation(AdminFacts admin, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var now = admin.Now.Seconds;
        var rows = admin
            .Request.Arguments.Skip(1)
            .Distinct()
            .Select(id => StoredAccessKey.Find(admin.Instance, id))
            .OfType<StoredAccessKey>()
            .Where(key => now - key.LastUseIn(admin.Instance) >= StoredAccessKey.UseIntervalSeconds / 2)
            .ToImmutableSortedDictionary(
                key => InstanceRows.PrefixOf(AccountSections.AccessKeyUse) + key.Id,
                string? (_) => $"{now}",
                StringComparer.Ordinal
            );
        if (rows.IsEmpty)
            return new Report(Op, [], []);

        return await Context.AskInstanceAsync(new InstanceProtocol.WriteRows(rows)) is InstanceProtocol.RowWritten
            ? new Report(Op, [], [])
            : new Unknown(Op, "the metadata store does not respond");
    }
}
