using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Creates the directory for one in a snapshot, unless it exists. Its owner may write to it, so that it can be filled;
/// the response has the mode to set afterwards.
/// </summary>
internal sealed class RestoreDirectoryOperation(
    Head head,
    string source,
    string target,
    VirtualIdentity who,
    OperationFacts facts
) : Operation(head, who, facts)
{
    private const uint OwnerBits = 0x1c0;

    private readonly Head _head = head;

    protected override async Task<IFinal> RunAsync()
    {
        var (path, end) = await ParseFileAsync(target);
        (var at, end) = end is null ? await LookUpInParentAsync(path) : new(end);
        if (end is not null)
            return end;

        var (real, found) = at;
        if (Authorize(EntryAction.Enter, real, found.Self, found.Entry) is { } closed)
            return Refuse(closed, path);
        if ($"{real}" != $"{path}")
            return Refuse(Errno.Loop, $"{path}: a restore does not follow symbolic links");
        if (found.Entry is not null)
            return found.Entry is ChildEntry
                ? new Report(Op, [], [])
                : Refuse(Errno.Exists, $"{path}: exists, and is not a directory");
        if (
            (Authorize(EntryAction.CreateDirectory, real, found.Self)?.At(path) ?? ReservedNames.CheckTarget(real)) is
            { } denied
        )
            return Refuse(denied);

        (var record, end) = await new RestorePlanner(_head, Who, Facts, Context).PlanDirectoryAsync(
            source,
            real,
            found.Self
        );
        if (end is not null)
            return end;

        var id = new DirectoryId(await Context.NextNumberAsync(IdProtocol.Counter.Directory));
        var template = record with { Mode = record.Mode | OwnerBits };
        var reply = await Facts.OwnIds.UseAsync(Caller.Root with { Links = Caller.Links }, call =>
            AskAsync(
                new DirectoryProtocol.MakeChild(found.Directory, call, real.Name, id, null) { Template = template }
            )
        );
        if (reply is not DirectoryProtocol.ChildMade { Seed: var seed })
            return Refuse(reply, path);

        await ChangeWithOwnIdAsync(call => new DirectoryProtocol.Begin(id, call, seed));
        return new Report(Op, [AdminRecord.Empty.Add("mode", (ulong)(record.Mode & 0x3ff))], []);
    }
}
