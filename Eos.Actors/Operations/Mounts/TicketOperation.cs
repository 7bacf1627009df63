using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Api.HoldProtocol;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>
/// Runs a mount's request for a file that it has open, even if the file has moved. The ticket replaces the permission
/// checks, so the file is looked up as root.
/// </summary>
internal sealed class TicketOperation(
    OpenTicket ticket,
    IPathRequest request,
    VirtualIdentity holder,
    OperationFacts facts
) : Operation(request.Head with { Anchors = [] }, HeldFileOperation.RootIdentity, facts)
{
    /// <summary>The max number of successive rewrites of a file that are followed.</summary>
    private const int MaxSuccessors = 64;

    private readonly Head _head = request.Head with { Anchors = [], Open = null };
    private readonly ulong _configurationVersion = facts.Instance().Version;
    private string? _realName;

    /// <summary>The id that was not found, or null.</summary>
    private FileId? _missed;

    protected override bool TakesDetached => true;

    /// <returns>The operation, or null if no valid ticket applies and normal checks are needed.</returns>
    public static TicketOperation? For(IRequest request, VirtualIdentity who, OperationFacts facts)
    {
        if (OpenTicket.Verify(request.Head.Open?.Ticket, who.Uid, facts.SigningKeys(), facts.Now) is not { } ticket)
            return null;
        Rights? needs = request switch
        {
            HoldFile hold when HoldOperation.IsValid(hold) => hold.Needs,
            OpenRead => Rights.Read,
            OpenUpdate { Opening: Opening.Transfer } => Rights.Write,
            OpenWrite { Intent.Opening: Opening.Transfer, Metadata.Continues: true, Replaces: not null } =>
                Rights.Write,
            _ => null,
        };
        return needs is { } rights && ticket.Rights.HasFlag(rights)
            ? new(ticket, (IPathRequest)request, who, facts)
            : null;
    }

    internal override string? RealNameOf(string text) => text == request.Path ? _realName : null;

    protected override async Task<IFinal> RunAsync()
    {
        if (request is OpenWrite first && IsFirstInlineUpload(first))
            return await WriteAsync(first, ticket.Created!);

        var found = await FindAtPathAsync();
        found ??= await FindByIdAsync();
        if (found is null)
            return await IsBeingPreservedAsync()
                ? new Unknown(Op, $"{request.Path}: the removed file is being preserved for snapshots")
                : Refuse(Errno.Stale, $"{request.Path}: the file was removed or replaced");

        _realName = found.HasMoved || EntryNumber.IsOne(request.Path) ? $"{found.Named}" : null;
        var held = new HeldFile(holder, found.Real ?? found.Named, found.Answer, null) { DisplayPath = found.Named };
        switch (request)
        {
            case HoldFile hold:
                var answer = await new FileHolder(_head, holder, Facts, Context) { PreviousTicket = ticket }.HoldAsync(
                    hold,
                    found.Answer.Directory,
                    found.Real,
                    found.File,
                    ticket.Rights
                );
                return answer is FileHeld file
                    ? file with
                    {
                        Entry = file.Entry.WithHome(found.Answer.Directory, Walked),
                        HasMoved = found.HasMoved,
                        IsRemoved = found.IsRemoved,
                    }
                    : answer;
            case OpenRead read:
                return await new OpenReadOperation(read with { Head = _head }, holder, Facts) { Held = held }.RunAsync(
                    Context
                );
            case OpenUpdate update when !found.IsRemoved:
                return await new OpenUpdateOperation(
                    update with
                    {
                        Head = _head with { Open = request.Head.Open },
                    },
                    Who,
                    Facts
                )
                {
                    Held = held,
                    ConfigurationVersion = _configurationVersion,
                    Granted = ticket.GrantedFor(found.File.Id, Facts.Now),
                }.RunAsync(Context);
            case OpenWrite write when !found.IsRemoved && write.Replaces == found.File.Id:
                return await WriteAsync(found.HasMoved ? write with { Path = $"{found.Real}" } : write, found.File);
            default:
                return Refuse(Errno.Stale, $"{request.Path}: the file was removed or replaced");
        }
    }

    /// <summary>If the file has moved, such an upload fails, and the mount repeats it as a regular one.</summary>
    private bool IsFirstInlineUpload(OpenWrite write) =>
        write is { Head.Open.IsFirstUpload: true, Source.Bytes.IsEmpty: false, Path: ['/', ..] }
        && ticket.Created is { } created
        && write.Replaces == created.Id;

    private Task<IFinal> WriteAsync(OpenWrite write, FileRecord file) =>
        new OpenWriteOperation(write with { Head = _head with { Open = request.Head.Open } }, holder, Facts)
        {
            Held = file,
            Granted = ticket.GrantedFor(file.Id, Facts.Now),
        }.RunAsync(Context);

    /// <summary>
    /// Checks whether the file was missed because it is between its directory and the preserved files.
    /// </summary>
    private async Task<bool> IsBeingPreservedAsync() =>
        _missed is { } file
        && !Facts.Snapshots.Trees.IsEmpty
        && await ReadSpotAsync(NamespaceIndex.Files, NamespaceIndex.Key(file)) is { } spot
        && (spot.Name.Length == 0 || PreservedName.Parse(spot.Name)?.File == file);

    private async Task<OpenedFile?> FindAtPathAsync()
    {
        if (request.Path.StartsWith("fid:", StringComparison.Ordinal))
            return null;
        if (await ParseAsync(request.Path) is not ({ IsRoot: false } path, null))
            return null;
        if (await LookUpInParentAsync(path, follow: true) is not ((var real, { Entry: FileEntry entry } answer), null))
            return null;
        return entry.File.Inode == ticket.Inode ? new(path, real, answer) : null;
    }

    private async Task<OpenedFile?> FindByIdAsync()
    {
        var id = request.Head.Open!.File;
        for (var rewrites = 0; rewrites < MaxSuccessors; rewrites++)
        {
            if (await FindAsync(id) is not { } found)
            {
                _missed = id;
                break;
            }

            if (!found.IsRemoved || found.File.Opened is not { Successor.Value: > 0 } replaced)
                return found.File.Inode == ticket.Inode ? found : null;
            id = replaced.Successor;
        }
        return null;
    }

    private async Task<OpenedFile?> FindAsync(FileId id)
    {
        var (path, end) = await ParseAsync($"fid:{id.Value}");
        if (Detached is var (keeper, removed) && removed.File.Id == id)
        {
            var directory = new DirectoryRecord(keeper, default, default, 0, default, NoOptions);
            var file = removed.File with { Content = removed.File.Content with { Locations = removed.Unlinked } };
            var answer = new DirectoryProtocol.Found(keeper, Op, directory, default, new FileEntry("", file), null);
            return new(EosPath.Root.Child(removed.Name), null, answer) { HasMoved = true, IsRemoved = true };
        }
        return
            end is null
            && await LookUpInParentAsync(path) is ((var real, { Entry: FileEntry entry } found), null)
            && entry.File.Id == id
            ? new(real, real, found) { HasMoved = true, IsRemoved = IsRemovedForHolders(real) }
            : null;
    }

    /// <param name="Named">The path for logs and errors.</param>
    /// <param name="Real">The path with links resolved, or null if the file is no longer in any directory.</param>
    private sealed record OpenedFile(EosPath Named, EosPath? Real, DirectoryProtocol.Found Answer)
    {
        public FileRecord File => ((FileEntry)Answer.Entry!).File;

        public bool HasMoved { get; init; }

        public bool IsRemoved { get; init; }
    }
}
