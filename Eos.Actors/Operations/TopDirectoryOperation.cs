using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Creates <c>/eos/INSTANCE</c> when a gateway starts. A new instance gets a top directory that only root can write,
/// tokens, lifecycle rules, an allowance for recycle bins, its number of replicas and scheduled snapshots. An existing
/// one is unchanged.
/// </summary>
internal sealed class TopDirectoryOperation(Head head, VirtualIdentity who, OperationFacts facts)
    : Operation(head, who, facts)
{
    private static readonly uint TopMode = Modes.Parse("755");

    private readonly Head _head = head;

    private string Top => $"/eos/{Facts.Settings.Instance}";

    protected override async Task<IFinal> RunAsync()
    {
        var made = await CreateAsync();
        if (made is not Done)
            return made;
        var error = await new DefaultSnapshots(Facts, Context).FinishAsync(EosPath.ParseUnchecked(Top));
        return error is null ? made : Refuse(error);
    }

    private async Task<IFinal> CreateAsync()
    {
        var found = await new StatOperation(new Stat(_head, Top), Who, Facts).RunAsync(Context);
        if (found is Status)
        {
            // An empty change reads the configuration, which this gateway may not have received yet.
            await Context.AskInstanceAsync(new InstanceProtocol.Change(Op, _ => Revision.None));
            return new Done(Op);
        }
        if (found is not Refused { Why: Errno.NoEntry })
            return found;

        // Configure first, because the instance counts as initialized once its top directory exists.
        return await ChangeInstanceAsync(FirstConfiguration) ?? await SetPermissionsAsync() ?? await MakeAsync();
    }

    /// <summary>Builds the initial configuration. Another node or an administrator may have set it already.</summary>
    private Revision FirstConfiguration(InstanceState now)
    {
        var settings = Facts.Settings;
        var tokens = KeyOf(LayoutPolicy.DefaultSpace, TokenRules.GenerationKey);
        var first = Revision.Set(ViewConfiguration.Section, tokens, now[ViewConfiguration.Section, tokens] ?? "1");
        var lifecycle = KeyOf(LayoutPolicy.DefaultSpace, SpaceKeys.Lifecycle);
        if (Facts.Roster() is not null)
            first = first.And(ViewConfiguration.Section, lifecycle, now[ViewConfiguration.Section, lifecycle] ?? "on");
        if (settings.AllowsAnonymous)
            first = first.And(
                VidBook.Section,
                VidBook.AnonymousKey,
                now[VidBook.Section, VidBook.AnonymousKey] ?? "on"
            );
        if (settings.WantsDefaultAdmin && Facts.Format >= Levels.SafeDefaultsFormat)
            first = first.And("container", "default-admin", "on"); // For deploy/container-entrypoint.
        first = DefaultSnapshots.Request(first, now, Facts);
        var allowance = now[RecycleBin.Section, RecyclePolicy.AllowanceKey] ?? $"{RecyclePolicy.DefaultAllowance}";
        first = first.And(RecycleBin.Section, RecyclePolicy.AllowanceKey, allowance);
        if (Facts.Format >= Levels.SafeDefaultsFormat)
            first = (DefaultReplicas.Read(now) ?? settings.ReplicasOfNewInstance).AddTo(first);
        return first;

        string KeyOf(string space, string key) =>
            ViewConfiguration.KeyOf(settings.Instance, ViewConfiguration.Space, space, key);
    }

    /// <summary>Sets POSIX permissions on <c>/eos</c> for the top directory to inherit. Returns any error.</summary>
    private async Task<IFinal?> SetPermissionsAsync()
    {
        var set = NoOptions.Add(PosixRules.Key, PosixRules.Posix);
        var done = await WithOwnIdAsync(call =>
            new OwnershipOperation(new ChangeAttributes(HeadOf(call), "/eos", set, "", false), Who, Facts).RunAsync(
                Context
            )
        );
        return done is Done ? null : done;
    }

    private Task<IFinal> MakeAsync() =>
        new MakeDirectoryOperation(new MakeDirectory(_head, Top, Parents: true, TopMode), Who, Facts).RunAsync(Context);
}
