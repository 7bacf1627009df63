using System.ComponentModel;
using System.Globalization;
using Eos.Identity;
using Eos.Instance;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>ns reserve-ids</c>, after which ids up to the given values are never allocated. The limits are first
/// stored in the configuration, so that gateways skip ids they already hold; then the allocator is advanced.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class ReservedIds(
    Administer request,
    ulong file,
    ulong directory,
    VirtualIdentity who,
    OperationFacts facts
) : Operation(request.Head, who, facts)
{
    /// <summary>Returns the highest reserved id, or 0 if none is reserved.</summary>
    public static ulong FindHighest(InstanceState instance, IdProtocol.Counter counter) =>
        ReservedIdLimits.Read(instance, KeyOf(counter));

    protected override async Task<IFinal> RunAsync()
    {
        var end = await ChangeInstanceAsync(now =>
        {
            if (
                Math.Max(file, directory) >= Api.TreeSnapshotIds.ReservationLimit
                && !TreeSnapshotTable.Of(now).Trees.IsEmpty
            )
                return Revision.Refuse(
                    Kernel.Errno.Invalid,
                    $"with snapshots, ids must stay below {Api.TreeSnapshotIds.ReservationLimit}; "
                        + "'eos tree rm --snapshots' removes them"
                );
            var revision = Raise(Revision.None, now, IdProtocol.Counter.File, file);
            return Raise(revision, now, IdProtocol.Counter.Directory, directory);
        });
        if (end is not null)
            return end;
        await Context.ReserveNumbersAsync(new IdProtocol.Reserve(IdProtocol.Counter.File, file, Op));
        await Context.ReserveNumbersAsync(new IdProtocol.Reserve(IdProtocol.Counter.Directory, directory, Op));
        return new Report(Op, [], [$"success: file ids up to {file} and container ids up to {directory} are reserved"]);
    }

    private static Revision Raise(Revision revision, InstanceState now, IdProtocol.Counter counter, ulong number) =>
        number <= FindHighest(now, counter)
            ? revision
            : revision.And(ReservedIdLimits.Section, KeyOf(counter), number.ToString(CultureInfo.InvariantCulture));

    private static string KeyOf(IdProtocol.Counter counter) =>
        counter == IdProtocol.Counter.File ? ReservedIdLimits.FileKey : ReservedIdLimits.DirectoryKey;
}
