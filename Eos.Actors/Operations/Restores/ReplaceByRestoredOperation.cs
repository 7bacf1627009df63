using Eos.Api;
using Eos.Identity;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Completes <c>recycle restore --replace</c>. The file that has returned beside today's takes its name, its owner and
/// its shares, and the versions of both are merged.
/// </summary>
internal sealed class ReplaceByRestoredOperation(
    Head head,
    EosPath copy,
    EosPath path,
    VirtualIdentity who,
    OperationFacts facts
) : ReplacingOperation(head, who, facts)
{
    public static string Describe(EosPath path, KeptEntry kept) =>
        $"note: the replaced {path} is kept {kept.Description}";

    protected override async Task<IFinal> RunStepAsync()
    {
        var (old, target) = ((await ReadTargetAsync(copy)).Live, await ReadTargetAsync(path));
        if (old is not { IsRegularFile: true } || target.Live is { IsRegularFile: false })
            throw StaleError(path);
        if (Recall(target) is { } recalled)
            return recalled;

        var file = old.File!;
        if (target.Live is { File: { } existing })
        {
            var rights = await Planner.ReadRightsAsync(path, target.Parent.Record, existing);

            // The first step has checked the file's share id, and removed it.
            file = rights.ChooseForReplacement(rights.SiteOfRecycled(file.WithShareId(existing.ShareId)), file);
        }

        // Versions have the permissions of their file, so they move only once it has the right ones.
        var kept = await CommitAsync(target, old, old with { File = file });
        await MoveVersionsAsync(target.Parent.Directory, copy.Name, path);
        return new Report(Op, [], kept.Where == KeptIn.None ? [] : [Describe(path, kept)]);
    }
}
