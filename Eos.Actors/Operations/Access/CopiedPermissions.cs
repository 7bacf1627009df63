using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>Keeps the copy of a private file private. The copying client supplies the source.</summary>
internal sealed class CopiedPermissions(Head head, VirtualIdentity who, OperationFacts facts, IOperationContext context)
    : DirectoryClient(head, who, facts, context)
{
    public static bool AreRequested(ImmutableSortedDictionary<string, string> options) =>
        options.ContainsKey(CopyOptions.Source) || options.ContainsKey(CopyOptions.SourceMode);

    public async Task<DirectoryProtocol.OpenPlan> ApplyAsync(
        DirectoryProtocol.OpenPlan plan,
        DirectoryRecord target,
        ImmutableSortedDictionary<string, string> options
    )
    {
        if (target.IsPosix() && Modes.TryParse(options.GetValueOrDefault(CopyOptions.SourceMode, "")) is { } local)
            plan = plan with { Mode = plan.Mode ?? ((local & Modes.OthersRead) == 0 ? local & Modes.OwnerBits : null) };
        if (!options.TryGetValue(CopyOptions.Source, out var text))
            return plan;
        if (await ParseAsync(text) is not ({ } path, null))
            return plan;
        var (found, _) = await StatEntryAsync(path, follow: true);
        if (found is not FoundFile { Above: { } above, Record: var source } || !PosixRules.IsPrivate(above, source))
            return plan;

        var isInherited = !PrivateEntries.IsPrivate(source.Mode, source.Attributes);
        if (isInherited && TeamDirectory.Is(target))
            return plan;

        var gid = OwnershipRules.OwnerOfNew(Caller, target).Gid;
        var defaultAcl = target.Attributes.GetValueOrDefault(PosixAcl.DefaultKey);
        var mode = ModeAccess.ModeOfCopy(source.Owner, source.Mode, source.Attributes, gid, defaultAcl);
        var headers = (plan.Headers ?? NoOptions).SetItem(PosixRules.Key, PosixRules.Posix);
        return plan with
        {
            Mode = mode,
            Headers =
                isInherited && PrivateEntries.IsPrivate(mode)
                    ? headers.SetItem(PrivateEntries.InheritedKey, "1")
                    : headers,
        };
    }
}
