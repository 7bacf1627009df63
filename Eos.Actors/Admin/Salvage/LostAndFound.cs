using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Puts salvaged files into lost+found. Each change returns an error message, or null.</summary>
internal sealed class LostAndFound(Head head, VirtualIdentity who, OperationFacts facts, IOperationContext context)
    : DirectoryClient(head, who, facts, context)
{
    private static readonly uint RootOnlyMode = Modes.Parse("700");

    private DirectoryId? _directory;

    private EosPath Folder => EosPath.Root.Child("eos").Child(Facts.Settings.Instance).Child("lost+found");

    public EosPath PathFor(FileId file) => Folder.Child(file.ToString());

    /// <summary>Gives a name to data that has none.</summary>
    public async Task<string?> AdoptAsync(FileRecord file)
    {
        if (await ReserveAsync(file.Owner.Uid) is { } reserveError)
            return reserveError;
        if (await MakeFolderAsync() is { } folderError)
            return folderError;
        var reply = await ChangeWithOwnIdAsync(call => new DirectoryProtocol.Adopt(
            _directory!.Value,
            call,
            PathFor(file.Id).Name,
            file,
            VersionRules.All
        ));
        return reply is DirectoryProtocol.Done ? null : RefusalOf(reply, "its directory").Text;
    }

    /// <summary>Moves a file here from its present path.</summary>
    public async Task<string?> MoveAsync(EosPath path, DirectoryId directory, FileEntry entry)
    {
        if (await MakeFolderAsync() is { } error)
            return error;
        var name = PathFor(entry.File.Id).Name;
        var order = new MoveOrder(path, directory, entry.Name, _directory!.Value, name, Overwrite: false);
        var moved = await WithOwnIdAsync(call => MoveEntryAsync(order, call));
        return moved is Done ? null : (moved as Refused)?.Text ?? "its directory does not respond";
    }

    /// <summary>Keeps a new user from getting the uid of a salvaged file.</summary>
    private async Task<string?> ReserveAsync(uint uid)
    {
        if (Reserve(Facts.Instance()).Values.IsEmpty)
            return null;
        var reply = await Context.AskInstanceAsync(new InstanceProtocol.Change(Facts.NewOp(), Reserve));
        return reply is InstanceProtocol.Changed ? null : "the metadata store does not respond";

        Revision Reserve(InstanceState now) => AccountTable.Of(now).Reserve([uid]);
    }

    /// <summary>Creates lost+found if needed.</summary>
    private async Task<string?> MakeFolderAsync()
    {
        if (_directory is not null)
            return null;
        var made = await WithOwnIdAsync(call =>
            new MakeDirectoryOperation(
                new MakeDirectory(HeadOf(call), Folder.ToString(), Parents: true, RootOnlyMode),
                Who,
                Facts
            ).RunAsync(Context)
        );
        var (place, end) = made is Done ? await GetCachedDirectoryAsync(Folder) : new(made);
        _directory = end is null ? place.Directory : null;
        return end is null ? null : (end as Refused)?.Text ?? $"{Folder} does not respond";
    }
}
