using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using static Eos.Namespace.LockKinds;

namespace Eos.Namespace;

/// <summary>Specifies how much a credential's paths and a bucket policy must cover.</summary>
internal enum PathExtent
{
    None,

    /// <summary>The entry, whether it is a file or a directory.</summary>
    Entry,
    File,

    /// <summary>A directory and the names in it.</summary>
    Directory,

    /// <summary>A directory's name in its parent.</summary>
    Name,

    /// <summary>A directory's name and everything below it.</summary>
    Tree,
}

[Flags]
internal enum LockKinds
{
    None = 0,

    /// <summary>A WebDAV lock on the directory, which guards the names in it.</summary>
    DavNames = 1,

    /// <summary>A WebDAV lock on the file, or a deep lock on its directory.</summary>
    DavFile = 2,

    /// <summary>S3 object lock: retention and legal hold.</summary>
    ObjectLock = 4,
    Application = 8,
}

/// <summary>An action on an entry, with everything that the rules require for it.</summary>
/// <param name="Intent">The permission that mode bits and ACLs must give.</param>
/// <param name="Locks">The locks that prevent the action.</param>
/// <param name="PolicyActions">The S3 actions whose Deny in a bucket policy prevents it on every protocol.</param>
internal sealed record EntryAction(Intent Intent, PathExtent Extent, LockKinds Locks, params string[] PolicyActions)
{
    private const string Get = "GetObject",
        Put = "PutObject",
        Remove = "DeleteObject",
        ListBucket = "ListBucket";

    private const LockKinds OfFile = DavFile | ObjectLock,
        OfName = DavNames | OfFile;

    public static readonly EntryAction Enter = new(Intent.Enter, PathExtent.None, None),
        Stat = new(Intent.Enter, PathExtent.Entry, None),
        List = new(Intent.Read, PathExtent.Directory, None, ListBucket),
        Read = new(Intent.Read, PathExtent.Entry, Application, Get),
        Create = new(Intent.Create, PathExtent.File, OfName | Application, Put),
        Write = new(Intent.Update, PathExtent.File, OfFile | Application, Put),
        Replace = new(Intent.Replace, PathExtent.File, OfFile, Put),
        Delete = new(Intent.Delete, PathExtent.File, OfName, Remove),
        MoveOut = new(Intent.RenameOut, PathExtent.File, OfName, Get, Remove),
        MoveIn = new(Intent.RenameIn, PathExtent.File, DavNames, Put),
        CreateDirectory = new(Intent.Create, PathExtent.Name, DavNames),
        ChangeDirectory = new(Intent.Create, PathExtent.Directory, DavNames, ListBucket),
        DeleteDirectory = new(Intent.Delete, PathExtent.Name, DavNames),
        RecycleTree = new(Intent.Delete, PathExtent.Tree, DavNames, Get, Put, Remove),
        WriteTree = new(Intent.Create, PathExtent.Tree, DavNames, Put),
        MoveTreeOut = new(Intent.RenameOut, PathExtent.Tree, DavNames, Get, Put, Remove),
        MoveTreeIn = new(Intent.RenameIn, PathExtent.Tree, DavNames, Get, Put, Remove);

    /// <summary>Reads metadata that needs read permission, such as that of an S3 object.</summary>
    public static readonly EntryAction Inspect = new(Intent.Read, PathExtent.Entry, None);

    /// <summary>Changes a file's metadata in a way that needs write permission.</summary>
    public static readonly EntryAction Touch = new(Intent.Update, PathExtent.File, OfFile, Put);

    /// <summary>Starts to remove a tree entry by entry, each of which is then checked too.</summary>
    public static readonly EntryAction DeleteTree = new(Intent.Delete, PathExtent.Name, DavNames, Remove);

    /// <summary>Deletes an S3 key by adding a delete marker.</summary>
    public static readonly EntryAction DeleteKey = Delete with { Locks = OfName | Application };

    /// <summary>Sends a tape request, for which the directory then checks <see cref="Prepare"/>.</summary>
    public static readonly EntryAction UseTape = new(Intent.Enter, PathExtent.File, None, Put);

    /// <summary>Writes to a file that the caller has open.</summary>
    public static readonly EntryAction WriteOpenFile = Write with
    {
        Permission = PermissionRules.CheckMutable,
        Locks = ObjectLock | Application,
    };

    /// <summary>Keeps a file open for writing.</summary>
    public static readonly EntryAction KeepOpen = WriteOpenFile with { Locks = ObjectLock };

    /// <summary>Starts another transfer of a file whose permissions were checked at its open.</summary>
    public static readonly EntryAction Resume = new(Intent.Enter, PathExtent.None, Application)
    {
        Permission = (_, _, _) => default,
    };

    /// <summary>Destroys a file's data or name in a step whose permissions were checked before.</summary>
    public static readonly EntryAction Discard = Resume with { Intent = Intent.Delete, Locks = ObjectLock };

    public static readonly EntryAction OpenDirectory = List with { Permission = PermissionRules.CheckOpenDirectory },
        SetDavProperties = ChangeDirectory with { Permission = PermissionRules.CheckDavProperties },
        Link = Touch with { Permission = PermissionRules.CheckLink, PolicyActions = [Get, Put, Remove] },
        ChangeMode = Setting(PropertyRules.CheckMode),
        Share = Setting(PropertyRules.CheckShare),
        AddShare = Setting(PropertyRules.CheckAddShare),
        SetQuota = Setting(PropertyRules.CheckQuota),
        Prepare = Setting(PropertyRules.CheckPrepare),
        IssueToken = Setting(PropertyRules.CheckIssueToken),
        Own = Stat with { Permission = PropertyRules.CheckOwn },
        SeeSystemAttributes = Stat with { Permission = PropertyRules.CheckSeeSystemAttributes };

    /// <summary>The check that replaces that of <see cref="Intent"/>, or null.</summary>
    public Func<Caller, DirectoryRecord, FileRecord?, Verdict>? Permission { get; private init; }

    /// <summary>The old path of an entry that is moved in, or null.</summary>
    public EosPath? From { get; init; }

    public bool IsChange => Intent is not (Intent.Enter or Intent.Read);

    /// <summary>The same action as a question about permissions, or as the acquisition of a lock.</summary>
    public EntryAction WithoutLocks => this with { Locks = None };

    /// <summary>The same action as a step that keeps the file as an S3 version.</summary>
    public EntryAction KeepingData => this with { Locks = Locks & ~ObjectLock };

    public static EntryAction ChangeOwner(Owner wanted) =>
        Setting((caller, directory, file) => PropertyRules.CheckOwner(caller, directory, file, wanted));

    public static EntryAction ChangeAttribute(string key) =>
        Setting((caller, directory, file) => PropertyRules.CheckAttribute(caller, directory, file, key));

    public static EntryAction MoveOutOf(DirectoryEntry entry) => entry is ChildEntry ? MoveTreeOut : MoveOut;

    /// <summary>Returns the action that a message performs, and its path. Unlisted types need the directory.</summary>
    public static (EntryAction Action, EosPath Path) Of(IForDirectory message, EosPath directory) =>
        message switch
        {
            DirectoryProtocol.Lookup x => (Stat, x.Name.Length == 0 ? directory : directory.Child(x.Name)),
            DirectoryProtocol.MakeChild x => (CreateDirectory, directory.Child(x.Name)),
            DirectoryProtocol.RemoveFile x => (Delete, directory.Child(x.Name)),
            KeyCommands.AlterKey { Change.Action: KeyAction.Remove } x => (Delete, directory.Child(x.Name)),
            DirectoryProtocol.IFileCommand x => (Write, directory.Child(x.Name)),
            _ => (List, directory),
        };

    private static EntryAction Setting(Func<Caller, DirectoryRecord, FileRecord?, Verdict> permission) =>
        new(Intent.Update, PathExtent.None, None) { Permission = permission };
}
