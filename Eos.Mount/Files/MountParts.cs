using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Mount;

/// <summary>How a mount is wanted.</summary>
/// <param name="Folder">Where on this machine.</param>
internal sealed record MountOptions(string Folder)
{
    /// <summary>The directory of the instance that shows there.</summary>
    public string Path { get; init; } = "/eos";

    /// <summary>Other users may enter, and act as themselves.</summary>
    public bool AllowsOthers { get; init; }

    /// <summary>The kernel judges by the mode bits of each file, before the instance judges by its rules.</summary>
    public bool ChecksModes { get; init; }

    public bool IsReadOnly { get; init; }

    /// <summary>The kernel runs no programs from the mount.</summary>
    public bool ForbidsPrograms { get; init; }

    /// <summary>How long the kernel believes names and attributes.</summary>
    public TimeSpan Cache { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>The local folder for bytes that are not committed.</summary>
    public string Spool { get; init; } = "/var/tmp";
}

/// <summary>What all requests of one mount work with.</summary>
/// <param name="Mount">A random number, by which the instance tells its locks from those of others.</param>
/// <param name="Client">Of the user who has mounted.</param>
/// <param name="Log">Takes a line about a failure.</param>
internal sealed record MountParts(
    ulong Mount,
    MountOptions Options,
    EosClient Client,
    Callers Callers,
    FuseChannel Channel,
    NodeTable Nodes,
    Journal Journal,
    Spools Spools,
    Action<string> Log
)
{
    public Leases Leases { get; } = new(Nodes, Options.Cache, BootClock.Instance);

    public StaleNames StaleNames { get; } = new(Options.Cache, BootClock.Instance);

    public Finder Finder => field ??= new Finder(Nodes, Leases, ShowMove);

    public Walker Walker => field ??= new Walker(Nodes, Finder, Options.Cache);

    public Listings Listings => field ??= new Listings(Leases);

    public LeasedOpens LeasedOpens => field ??= new LeasedOpens(this);

    public Carriage Carriage { get; } = new();

    public Unanswered Unanswered { get; } = new(Journal, Channel, Mount);

    /// <summary>Asks once for a change of a name in the directory of a request.</summary>
    public async Task<IFinal> ChangeNameAsync(FuseRequest request, string name, Func<Head, string, IRequest> change)
    {
        var parent = Nodes[request.Node];
        var asking = Walker.InAsync([parent], request, () =>
        {
            var at = Address.In(parent, name);
            return Unanswered.AskOnceAsync(request, head => change(at.On(head), at.Path));
        });
        await Leases.ChangingAsync(parent, asking);
        return await asking;
    }

    /// <summary>What has changed so far outlives this worker.</summary>
    public void Save()
    {
        NodeRow.NoteChanged(Nodes, Journal);
        Journal.Save();
    }

    /// <summary>
    /// Looks up the new path of a directory through the kernel, which only then tells it to `getcwd`.
    /// </summary>
    private void ShowMove(string path)
    {
        var top = NodeTable.Join(Nodes.Top.Place!, "");
        if (path.StartsWith(top, StringComparison.Ordinal))
            _ = Task.Run(() => Libc.Pin(NodeTable.Join(Options.Folder, path[top.Length..])).Dispose());
    }
}
