using System.Globalization;
using System.Text;
using Eos.Kernel;

namespace Eos.Fst;

/// <summary>The label of a mount: which filesystem it is.</summary>
public sealed partial class FolderDisk
{
    private static readonly HashSet<string> NotContent =
    [
        IdLabel,
        UuidLabel,
        IdLabel + NewSuffix,
        UuidLabel + NewSuffix,
        "lost+found",
    ];

    /// <summary>Null: it was not attached yet.</summary>
    private volatile string? _uuid;

    /// <inheritdoc />
    public void Attach(FsId id, string uuid, bool labelled) =>
        Guarded(() =>
        {
            Census.Doubt();
            if (!Volume.Exists(Root))
                throw new DiskFault(
                    Errno.NoEntry,
                    $"{Root}: no such directory; the filesystem seems to be not mounted"
                );
            var foundId = ReadLabel(IdLabel);
            var foundUuid = ReadLabel(UuidLabel);
            var wantedId = id.ToString();
            if ((foundId, foundUuid) != (wantedId, uuid) && RepairLabel(id, uuid))
            {
                foundId = wantedId;
                foundUuid = uuid;
            }
            if (foundId == wantedId && foundUuid == uuid)
            {
                if (!labelled)
                    Volume.SyncFolder(Root); // an earlier life may have ended before it did so
                Volume.CloseToOthers(Root);
                _uuid = uuid;
                return 0;
            }

            if (foundId is not null && foundId != wantedId)
                throw Foreign($"filesystem id {foundId}", $"id {wantedId}");
            if (foundUuid is not null && foundUuid != uuid)
                throw Foreign($"filesystem uuid {foundUuid}", $"uuid {uuid}");
            if (labelled && foundId is null && foundUuid is null)
                throw new DiskFault(
                    Errno.NoDevice,
                    $"{Root} has no label, but filesystem {id} was labelled before; "
                        + "it seems to be not mounted any more. "
                        + $"If the disk was replaced by an empty one: 'eos fs replace {id}'"
                );
            if (Volume.List(Root).Any(entry => !NotContent.Contains(entry.Name)))
                throw new DiskFault(
                    Errno.NotEmpty,
                    $"{Root} is not empty and has no complete label ({IdLabel}, {UuidLabel}); an empty folder is "
                        + "needed"
                );
            WriteLabel(uuid, wantedId);
            Volume.CloseToOthers(Root);
            _folders.Clear();
            _uuid = uuid;
            return 0;
        });

    void IDisk.CheckLabel() => CheckLabel();

    internal void CheckLabel(Errno why = Errno.NoDevice)
    {
        if (_uuid is { } uuid && Guarded(() => ReadLabel(UuidLabel)) != uuid)
            throw new DiskFault(why, $"{Root} has lost its label: its disk is not mounted, or another one is");
    }

    /// <summary>
    /// Both files or none: a label that may be lost is written again when the mount is attached again.
    /// </summary>
    private void WriteLabel(string uuid, string id)
    {
        try
        {
            Volume.WriteFile(Path.Combine(Root, UuidLabel), Encoding.UTF8.GetBytes(uuid + "\n"));
            Volume.WriteFile(Path.Combine(Root, IdLabel), Encoding.UTF8.GetBytes(id + "\n"));
        }
        catch
        {
            Volume.Remove(Path.Combine(Root, UuidLabel));
            Volume.Remove(Path.Combine(Root, IdLabel));
            throw;
        }
    }

    /// <summary>False: the copy that has a checksum is missing too, or is that of another filesystem.</summary>
    private bool RepairLabel(FsId id, string uuid)
    {
        if (StoreLabel.Read(this) is not { } copy || (copy.Id, copy.Uuid) != (id, uuid))
            return false;
        WriteLabel(uuid, id.ToString());
        return true;
    }

    /// <summary>What the label of a mount says; nulls where there is none.</summary>
    public (FsId? Id, string? Uuid) ReadLabel() =>
        StoreLabel.Read(this) is { } verified ? (verified.Id, verified.Uuid) : ReadPlainLabel();

    private (FsId? Id, string? Uuid) ReadPlainLabel() =>
        Guarded(() =>
            (
                uint.TryParse(ReadLabel(IdLabel), NumberStyles.None, CultureInfo.InvariantCulture, out var id)
                    ? new FsId(id)
                    : (FsId?)null,
                ReadLabel(UuidLabel)
            )
        );

    private string? ReadLabel(string name) =>
        Volume.ReadFile(Path.Combine(Root, name)) is { } bytes ? Encoding.UTF8.GetString(bytes).Trim() : null;

    private DiskFault Foreign(string found, string wanted) =>
        new(Errno.NoDevice, $"{Root} is labelled as {found}, but {wanted} is expected: this is another filesystem");
}
