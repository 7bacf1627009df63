using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Api.HoldProtocol;
using static Eos.Api.KeyProtocol;
using static Eos.Api.MountProtocol;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Unit.Rights.Effects;

namespace Eos.Tests.Unit.Rights;

/// <summary>What a request does, which determines the denials that must stop it.</summary>
[Flags]
internal enum Effects
{
    /// <summary>The request names no entry.</summary>
    None = 0,
    Looks = 1 << 0,
    Lists = 1 << 1,

    /// <summary>Reads metadata that needs read permission.</summary>
    Inspects = 1 << 2,
    Reads = 1 << 3,
    Writes = 1 << 4,

    /// <summary>Changes metadata with write permission.</summary>
    Touches = 1 << 5,

    /// <summary>Sets the times of one's own file.</summary>
    SetsTimes = 1 << 6,

    /// <summary>Changes the mode, owner or attributes.</summary>
    Configures = 1 << 7,
    Creates = 1 << 8,
    CreatesDirectory = 1 << 9,
    Deletes = 1 << 10,
    DeletesDirectory = 1 << 11,
    Moves = 1 << 12,
    Links = 1 << 13,

    /// <summary>The request reads or writes a file that is already open, so only locks can deny it.</summary>
    ReadsOpenFile = 1 << 14,
    WritesOpenFile = 1 << 15,
    RenewsOpen = 1 << 16,

    /// <summary>The request is denied to ordinary users in any case.</summary>
    NeedsRoot = 1 << 17,

    /// <summary>The effects on a file itself, through whichever name.</summary>
    OnFile = Reads | Writes | Touches | SetsTimes | Configures | Links | OnOpenFile,
    OnOpenFile = ReadsOpenFile | WritesOpenFile | RenewsOpen,
    OnNames = Creates | CreatesDirectory | Deletes | DeletesDirectory | Moves,
    Changes = OnNames | Writes | Touches | SetsTimes | Configures | Links,
    ByName = Looks | Lists | Inspects | Reads | Changes,
}

/// <summary>A file and its directory, as the requests of one row of the denial table name them.</summary>
internal sealed record Address(RightsWorld World, VirtualIdentity Owner, string File, string Directory, string Name)
{
    public Head Head => World.Eos.HeadOfAnother(Owner.Uid);

    public FileRecord Record
    {
        get
        {
            var real = Assert.IsType<Status>(World.Eos.Do(h => new Look(h, File, MountProtocol.Rights.Enter))).Path;
            return Assert.IsType<FileInformation>(World.Eos.Do(h => new Inform(h, real))).File;
        }
    }

    public KeyAddress Key(string name) =>
        new(
            Directory,
            Assert.IsType<DirectoryInformation>(World.Eos.Do(h => new Inform(h, Directory))).Directory.Id,
            name
        );

    public string Open(Opening opening) =>
        Assert.IsType<Redirect>(World.Eos.Do(new OpenUpdate(Head, File) { Opening = opening })).Capability;
}

/// <summary>A sample of every request type, with its effect.</summary>
internal static class DenialRequests
{
    private static readonly FsId Fs = new(1);

    public static readonly (Effects Effect, Func<Address, IRequest> Create)[] All =
    [
        (Looks, a => new Stat(a.Head, a.File)),
        (Looks, a => new Inform(a.Head, a.File)),
        (Looks, a => new ReadAttributes(a.Head, a.File)),
        (Looks, a => new ReadAcl(a.Head, a.File)),
        (Looks, a => new Look(a.Head, a.File, default)),
        (Looks, a => new ReadLocks(a.Head, a.File, 1)),
        (Looks, a => new AskRoom(a.Head, $"{a.Directory}/empty")),
        (Looks, a => new CheckOwner(a.Head, a.Key("") with { Bucket = $"{a.Directory}/empty", BucketId = EmptyOf(a) })),
        (Looks, a => new UploadProtocol.FindUpload(a.Head, BeginUpload(a), 1, 1)),
        (Looks, a => Admin(a, "permissions", "explain", a.File)),
        (Lists, a => new List(a.Head, a.Directory, "", true)),
        (Lists, a => new Find(a.Head, a.Directory, "", FindQuery.Everything)),
        (Lists, a => new ListKeys(a.Head, a.Key(""), "/", new("", "", 10, false))),
        (Lists, a => new ListUploads(a.Head, a.Key(""), "")),
        (Inspects, a => new FindKey(a.Head, a.Key(a.Name), "")),
        (Looks, a => new HoldLocks(a.Head, a.File, a.Record.Inode, new(1, [new(LockKind.Read, 0, 1)], false))),
        (Reads, a => new OpenRead(a.Head, a.File)),
        (Reads, a => new Look(a.Head, a.File, MountProtocol.Rights.Read)),
        (Reads, a => new HoldFile(a.Head, a.File, a.Record.Inode, HoldKind.Open, MountProtocol.Rights.Read, false)),
        (Reads, a => new PrefetchProtocol.Prefetch(a.Head, a.Directory, [a.Name])),
        (Writes, a => new OpenWrite(a.Head, a.File, 1, true, null)),
        (Writes, a => new OpenWrite(a.Head, a.File, 1, true, null) { Intent = new() { IsTrial = true } }),
        (Writes, a => new OpenUpdate(a.Head, a.File)),
        (Writes, a => new OpenUpdate(a.Head, a.File) { Opening = Opening.Handle }),
        (Writes, a => new TouchFile(a.Head, a.File, true, Truncate: true)),
        (Writes, a => new Look(a.Head, a.File, MountProtocol.Rights.Write)),
        (Writes, a => new HoldFile(a.Head, a.File, a.Record.Inode, HoldKind.Open, MountProtocol.Rights.Write, false)),
        (Writes, a => Admin(a, "file", "lock", a.File)),
        (Touches, a => new TouchFile(a.Head, a.File, true, Truncate: false)),
        (Touches, a => new ChangeAttributes(a.Head, a.File, NoOptions.Add("user.dav.color", "red"), "", false)),
        (SetsTimes, a => new ChangeTimes(a.Head, a.File, null, Instant.Epoch)),
        (Configures, a => new ChangeMode(a.Head, a.File, 0x1a0)),
        (Configures, a => new ChangeOwner(a.Head, a.File, "", "51", false)),
        (Configures, a => new EditAcl(a.Head, a.File, "u:5=r", false, null)),
        (Configures, a => new ChangeAttributes(a.Head, a.File, NoOptions.Add("sys.color", "red"), "", false)),
        (Looks, a => new FoldAttributes(a.Head, $"{a.Directory}/empty")),
        (Looks, a => new WorkflowProtocol.Prepare(a.Head, a.File, TapeStep.Stage, "request")),
        (Creates, a => new OpenWrite(a.Head, $"{a.Directory}/new", 1, true, null)),
        (Creates, a => new TouchFile(a.Head, $"{a.Directory}/new", true, false)),
        (Creates, a => new MakeLink(a.Head, $"{a.Directory}/new", "/eos", false)),
        (Creates, a => new MakeHardLink(a.Head, DenialTableTests.Spare, $"{a.Directory}/new")),
        (Creates, a => new Rename(a.Head, DenialTableTests.Spare, $"{a.Directory}/new", false)),
        (Creates, a => new PrepareKey(a.Head, a.Key("new"))
        {
            Begins = new(new('b', UploadNames.IdLength), NoOptions),
        }),
        (CreatesDirectory, a => new MakeDirectory(a.Head, $"{a.Directory}/new", false, null)),
        (CreatesDirectory, a => new PrepareKey(a.Head, a.Key("new/key"))),
        (Deletes, a => new RemoveFile(a.Head, a.File)),
        (Deletes, a => new RemoveTree(a.Head, a.File)),
        (Deletes, a => new ChangeKey(a.Head, a.Key(a.Name), new(KeyAction.Remove, BucketVersioning.Off))),
        (Deletes, a => new RemoveKeys(a.Head, a.Key(""), [a.Name])),
        (DeletesDirectory, a => new RemoveDirectory(a.Head, $"{a.Directory}/empty")),
        (DeletesDirectory, a => new RemoveTree(a.Head, $"{a.Directory}/empty")),
        (DeletesDirectory, a => new DropUpload(a.Head, StartUpload(a))),
        (Moves, a => new Rename(a.Head, a.File, $"{a.Directory}/new", false)),
        (Moves, a => new Rename(a.Head, a.File, $"{DenialTableTests.Other}/new", false)),
        (Moves, a => new Rename(a.Head, a.File, DenialTableTests.Spare, true) { IsExchange = true }),
        (Moves, a => new RenameWithLink(a.Head, a.File, DenialTableTests.Other)),
        (Links, a => new MakeHardLink(a.Head, a.File, $"{DenialTableTests.Other}/new")),
        (ReadsOpenFile, a => new HandleProtocol.ReadHeld(a.Head, a.Open(Opening.Handle), [])),
        (WritesOpenFile, a => new HandleProtocol.UpdateHeld(a.Head, a.Open(Opening.Handle))),
        (WritesOpenFile, a => new HandleProtocol.Reopen(
            a.Head,
            a.Open(Opening.Handle),
            a.Record.Id,
            a.World.Eos.Now,
            null
        )),
        (RenewsOpen, a => new HandleProtocol.Renew(a.Head, a.Open(Opening.Transfer), a.Record.Id)),
        (NeedsRoot, a => new AdjustReplicas(a.Head, a.File, false)),
        (NeedsRoot, a => new VerifyReplicas(a.Head, a.File, null)),
        (NeedsRoot, a => new CopyReplica(a.Head, a.File, Fs, new(2), false)),
        (NeedsRoot, a => new ChangeLayout(a.Head, a.File, null, null, ChecksumType.Md5)),
        (NeedsRoot, a => new ConvertFile(a.Head, a.File, a.Record.Content.Layout)),
        (NeedsRoot, a => new DropReplica(a.Head, a.File, Fs)),
        (NeedsRoot, a => new TagPlace(a.Head, a.File, Fs, PlaceTag.Add)),
        (NeedsRoot, a => new WorkflowProtocol.CauseEvent(a.Head, a.File, "default", "archived", "")),
        (NeedsRoot, a => new WorkflowProtocol.FileClosed(a.Head, a.Open(Opening.Handle), a.Record.Id)),
        (NeedsRoot, a => new FeedProtocol.ReadChanges(a.Head, a.Directory, "")),
        (NeedsRoot, a => new FeedProtocol.Describe(a.Head, a.Directory, [])),
        (NeedsRoot, a => new CheckNamespace(a.Head)),
        (NeedsRoot, a => new MoveMaster(a.Head, "node")),
        (NeedsRoot, a => new SetMasterFailover(a.Head, true)),
        (NeedsRoot, a => new ClearMasterLog(a.Head)),
        (None, a => new ReadMasterLog(a.Head)),
        (None, a => new ListFilesystems(a.Head)),
        (None, a => new ListNodes(a.Head)),
        (None, a => new ListGroups(a.Head)),
        (None, a => new ListSpaces(a.Head)),
        (None, a => new AskStatistics(a.Head)),
        (None, a => new AskVersion(a.Head)),
        (None, a => new LeaseProtocol.Renew(a.Head, null!)),
        (None, a => new LeaseProtocol.AwaitRecall(a.Head, 1)),
    ];

    private static Administer Admin(Address at, string noun, string verb, string path) =>
        new(at.Head, noun, verb, [path], NoOptions);

    private static DirectoryId EmptyOf(Address at) =>
        Assert.IsType<DirectoryInformation>(at.World.Eos.Do(h => new Inform(h, $"{at.Directory}/empty"))).Directory.Id;

    private static KeyAddress BeginUpload(Address at)
    {
        var upload = new NewUpload($"{at.World.Eos.NextNumber():x36}", NoOptions);
        Assert.IsType<KeyFound>(at.World.Eos.Do(new PrepareKey(at.Head, at.Key("key")) { Begins = upload }));
        return at.Key("key") with { Upload = upload.Id };
    }

    private static KeyAddress StartUpload(Address at)
    {
        var upload = at.Key("key") with { Upload = "u1" };
        Assert.IsType<KeyFound>(at.World.Eos.Do(new PrepareKey(at.Head, upload)));
        return upload;
    }
}
