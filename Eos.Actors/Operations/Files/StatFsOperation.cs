using Eos.Api;
using Eos.Identity;
using Eos.Namespace;
using Eos.Scheduling;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Answers <c>statfs</c> with the quota of the user who would own a new file in a directory.</summary>
internal sealed class StatFsOperation(AskRoom request, VirtualIdentity who, OperationFacts facts)
    : Operation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (path, refused) = await ParseAsync(request.Path);
        if (refused is not null)
            return refused;
        var (directory, missing) = await KnowAsync(path);
        if (missing is not null)
            return missing;
        var (choice, bad) = LayoutPolicy.FindSpace(Facts.QuestionOf(directory.Record.Attributes));
        if (bad is not null)
            return Refuse(bad, path);

        var unlimited = new Room(Op, null, null);
        if (Who.Uid == 0 || Quota.FindNode(directory, choice.Space) is not { } node)
            return unlimited;
        if (await AskAsync(new QuotaProtocol.ReadQuota(node, Facts.NewOp())) is not QuotaProtocol.QuotaRead read)
            return unlimited;

        var limits = QuotaRules
            .SubjectsOf(read.Book, OwnershipRules.OwnerOfNew(Caller, directory.Record))
            .ConvertAll(subject => (Limit: read.Book.Limits[subject], Used: read.Book.UsageOf(subject, read.Usage)));
        if (limits.Count == 0)
            return Quota.IsOn(choice.Space) ? new Room(Op, new Allowance(0, 0), new Allowance(0, 0)) : unlimited;

        var volume = Tightest(limits.Select(one => (one.Limit.Volume, one.Used.Physical + one.Used.BookedBytes)));
        var layout = choice.Layout;
        return new Room(
            Op,
            volume is null ? null : new Allowance(layout.LogicalOf(volume.Max), layout.LogicalOf(volume.Left)),
            Tightest(limits.Select(one => (one.Limit.Inodes, one.Used.Files + one.Used.BookedFiles)))
        );
    }

    private static Allowance? Tightest(IEnumerable<(ulong Max, ulong Used)> limits) =>
        limits
            .Where(limit => limit.Max > 0)
            .Select(limit => new Allowance(limit.Max, limit.Max - Math.Min(limit.Max, limit.Used)))
            .MinBy(allowance => allowance.Left);
}
