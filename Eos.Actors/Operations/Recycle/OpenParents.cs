using System.Collections.Immutable;
using System.Text.Json.Nodes;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Records how many of a recycled entry's nearest ancestors were open to the shares and the team above them, so that a
/// restore can create them like that again. It also records those shares and the <see cref="PastParents"/>.
/// </summary>
internal sealed class OpenParents(OperationFacts facts, IOperationContext context)
    : DirectoryClient(new Head(facts.NewOp(), 0, Claim.Nobody), RecycleBin.Keeper, facts, context)
{
    private const string Field = "open",
        SharesField = "shares";

    /// <summary>The max number of shares in a trace. A restore takes the others for new ones.</summary>
    private const int MaxShares = 20;

    private static readonly string[] RuleKeys =
    [
        EntryAcl.SysKey,
        EntryAcl.UserKey,
        EntryAcl.OwnerKey,
        PosixAcl.AccessKey,
        PosixAcl.DefaultKey,
        AttributeRules.LinkKey,
        BucketPolicy.Key,
    ];

    public static long CountIn(string trace) => RecycleBin.Read<long?>(trace, Field) ?? 0;

    /// <summary>Returns the ids of the shares that opened the entry's directory when the entry was deleted.</summary>
    public static string[] SharesIn(string trace) => RecycleBin.Read<string>(trace, SharesField)?.Split(',') ?? [];

    /// <summary>Adds the records to the trace in the attributes that an entry gets in the bin.</summary>
    public async Task<ImmutableSortedDictionary<string, string>> AddAsync(
        EosPath path,
        ImmutableSortedDictionary<string, string> marks
    )
    {
        if (AccountTable.Of(Facts.Instance()).IsEmpty)
            return marks;

        var count = 0;
        var parent = default(DirectoryRecord);
        var ancestors = new List<DirectoryRecord>();
        for (var depth = 1; depth < path.Names.Length; depth++)
        {
            var directory = (await GetCachedDirectoryAsync(path.Above(depth))).Value?.Record;
            count = directory is not null && parent is not null && IsOpen(directory, parent) ? count + 1 : 0;
            parent = directory;
            if (directory is not null)
                ancestors.Add(directory);
        }

        var shares = AccessSite.SharesOf(ancestors, null, Facts);
        var trace = JsonNode.Parse(marks[RecycleNames.TraceKey])!;
        trace[Field] = count;
        if (!shares.IsEmpty)
            trace[SharesField] = string.Join(',', shares.Take(MaxShares).Select(share => share.Id));
        if (ancestors.Count == path.Names.Length - 1)
            trace[PastParents.Field] = PastParents.Format(ancestors);
        if (PastParents.FormatBuckets(ancestors, Facts.Vid) is { } buckets)
            trace[PastParents.BucketsField] = buckets;
        return marks.SetItem(RecycleNames.TraceKey, trace.ToJsonString());
    }

    private static bool IsOpen(DirectoryRecord directory, DirectoryRecord parent) =>
        directory.IsPosix()
        && !PrivateEntries.IsPrivate(directory)
        && (directory.Mode & (Modes.OwnerBits | Permission.Sticky)) == Modes.OwnerBits
        && RuleKeys.All(key => directory.Attributes.GetValueOrDefault(key) == parent.Attributes.GetValueOrDefault(key))
        && (
            !TeamDirectory.Is(parent)
            || (directory.Owner.Gid == parent.Owner.Gid && directory.Mode == PrivateEntries.ForTeam(directory.Mode))
        );
}
