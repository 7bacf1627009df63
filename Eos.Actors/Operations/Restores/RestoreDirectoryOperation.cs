using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Implements <c>snapshot mkdir SOURCE TARGET [--quota]</c>, which creates the directory for one in a snapshot, unless
/// it exists. The response has the mode to set after it is filled.
/// </summary>
internal sealed class RestoreDirectoryOperation(Administer request, VirtualIdentity who, OperationFacts facts)
    : RestoreOperation(request.Head, who, facts)
{
    protected override async Task<IFinal> RunStepAsync()
    {
        if (request.Arguments is not [var source, var target])
            return Refuse(Errno.Invalid, "snapshot mkdir: needs a source and a target");

        var path = Require(await ParseFileAsync(target));
        var (_, found) = await LookUpAsync(path);
        if (found.Entry is not null)
            return found.Entry is ChildEntry
                ? new Report(Op, [], [])
                : Refuse(Errno.Exists, $"{path}: exists, and is not a directory");
        if (ReservedNames.CheckTarget(path) is { } reserved)
            return Refuse(reserved);
        Demand(EntryAction.CreateDirectory, path, found.Self);

        var wanted = new EntryState(Require(await Planner.PlanDirectoryAsync(source, path, found.Self)), null);
        if (Caller is { IsRoot: true, Token: null } && request.Options.ContainsKey("quota"))
        {
            var past = await ReadPastAsync(Require(await ParseAsync(source)));
            var enforced = RestoredProperties.Merge(wanted.Attributes, past.Attributes, key =>
                key == QuotaRules.EnforceKey
            );
            wanted = wanted.WithAttributes(enforced) with { Quota = past.Quota };
        }

        var id = await MakeDirectoryAsync(path, found.Self, wanted);
        return new Report(
            Op,
            [AdminRecord.Empty.Add("mode", (ulong)(wanted.Mode & Modes.PermissionsAndSticky)).Add("id", id.Value)],
            []
        );
    }
}
