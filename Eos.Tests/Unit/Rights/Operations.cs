using System.Collections.Immutable;
using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Unit.Rights.Operation;
using static Eos.Tests.Unit.Rights.RightsWorld;

namespace Eos.Tests.Unit.Rights;

/// <summary>
/// The permission table of all gateway requests on paths. <see cref="RightsTableTests"/> runs every row and requires a
/// row for each request type.
/// </summary>
public static class Operations
{
    public static readonly ImmutableArray<Operation> All =
    [
        new("ls D", (_, h) => new List(h, D, "", true)) { RequiredFlags = "r", Refused = Errno.AccessDenied },
        new("ls D/sub", (_, h) => new List(h, $"{D}/sub", "", false))
        {
            RequiredFlags = "r",
            Token = false,
            Refused = Errno.AccessDenied,
        },
        new("find, du, ls -R D/sub", (_, h) => new Find(h, $"{D}/sub", "", FindQuery.Everything))
        {
            RequiredFlags = "r",
            Token = false,
            Refused = Errno.AccessDenied,
        },
        new("stat F", (_, h) => new Stat(h, $"{D}/f")) { RequiredFlags = "x", Refused = Errno.AccessDenied },
        new("fileinfo F", (_, h) => new Inform(h, $"{D}/f")) { RequiredFlags = "x", Refused = Errno.AccessDenied },
        new("attr ls F", (_, h) => new ReadAttributes(h, $"{D}/f"))
        {
            RequiredFlags = "x",
            Refused = Errno.AccessDenied,
        },
        new("acl -l F", (_, h) => new ReadAcl(h, $"{D}/f")) { RequiredFlags = "x", Refused = Errno.AccessDenied },
        new("cat, cp F …", (_, h) => new OpenRead(h, $"{D}/f")) { RequiredFlags = "r", Refused = Errno.AccessDenied },
        new("cp … F", (_, h) => new OpenWrite(h, $"{D}/f", 1, true, null)) { RequiredFlags = "w" },
        new("PATCH F", (_, h) => new OpenUpdate(h, $"{D}/f")) { RequiredFlags = "w" },
        new("cp … D/new", (_, h) => new OpenWrite(h, $"{D}/new", 1, true, null)) { RequiredFlags = "w" },
        new("touch F", (_, h) => new TouchFile(h, $"{D}/f", true, false)) { RequiredFlags = "w" },
        new("touch D/new", (_, h) => new TouchFile(h, $"{D}/new", true, false)) { RequiredFlags = "w" },
        new("touch -l F", (_, h) => Admin(h, "file", "lock", $"{D}/f")) { RequiredFlags = "w" },
        new("touch -u F", (_, h) => Admin(h, "file", "unlock", $"{D}/f")) { RequiredFlags = "w" },
        new("ln D/new …", (_, h) => new MakeLink(h, $"{D}/new", "/eos", false)) { RequiredFlags = "w" },
        new("link(2) F", (_, h) => new MountProtocol.MakeHardLink(h, $"{D}/f", $"{D}/new"))
        {
            RequiredFlags = "w",
            AlternativeError = Errno.AccessDenied,
        },
        new("link(2) F elsewhere", (_, h) => new MountProtocol.MakeHardLink(h, $"{D}/f", $"{T}/new"))
        {
            RequiredFlags = "w",
            DestinationFlags = "w",
            AlternativeError = Errno.AccessDenied,
        },
        new("mkdir D/new", (_, h) => new MakeDirectory(h, $"{D}/new", false, null)) { RequiredFlags = "w" },
        new("mkdir -p D/new/new", (_, h) => new MakeDirectory(h, $"{D}/new/new", true, null))
        {
            RequiredFlags = "w",
            Token = false,
            AlternativeError = Errno.AccessDenied,
        },
        new("rm F", (_, h) => new RemoveFile(h, $"{D}/f")) { RequiredFlags = "w" },
        new("rmdir D/empty", (_, h) => new RemoveDirectory(h, $"{D}/empty")) { RequiredFlags = "w" },
        new("rm -r D/sub", (_, h) => new RemoveTree(h, $"{D}/sub"))
        {
            RequiredFlags = "rw",
            Token = false,
            AlternativeError = Errno.AccessDenied,
        },
        new("mv F T", (_, h) => new Rename(h, $"{D}/f", T, true)) { RequiredFlags = "w", DestinationFlags = "w" },
        new("mv D/sub T", (_, h) => new Rename(h, $"{D}/sub", T, true))
        {
            RequiredFlags = "w",
            DestinationFlags = "w",
            Token = false,
        },
        new("file rename F D/new", (_, h) => new Rename(h, $"{D}/f", $"{D}/new", false)) { RequiredFlags = "w" },
        new("file rename_with_symlink F T", (_, h) => new RenameWithLink(h, $"{D}/f", T))
        {
            RequiredFlags = "w",
            DestinationFlags = "w",
        },
        new("file versions F VERSION", (w, h) => Admin(h, "file", "grab", $"{D}/f", w.Version)) { RequiredFlags = "w" },
        new("file purge F", (_, h) => Admin(h, "file", "purge", $"{D}/f", "0")) { RequiredFlags = "w" },
        new("chmod F, D", (_, h) => new ChangeMode(h, D, 0x1c7)) { RequiredFlags = "m", Admin = true },
        new("chown F, D", (_, h) => new ChangeOwner(h, D, "1", "1", false))
        {
            RequiredFlags = "c",
            Owner = false,
            Admin = true,
            Sudoer = true,
        },
        new("acl --sys, attr set sys.acl", (_, h) => new EditAcl(h, D, "u:5=rwx", false, null))
        {
            RequiredFlags = "A",
            Owner = false,
            Sudoer = true,
        },
        new("attr set sys.…", (_, h) => Set(h, D, OwnershipRules.OwnerKey, "*"))
        {
            RequiredFlags = "X",
            Owner = false,
            Sudoer = true,
        },
        new("attr set sys.attr.link=T", (_, h) => Set(h, D, AttributeRules.LinkKey, T))
        {
            RequiredFlags = "AX",
            Owner = false,
            Sudoer = true,
        },
        new("attr set user.…, acl --user", (_, h) => Set(h, D, "user.x", "1"))
        {
            Sudoer = true,
            Token = false,
            Tree = false,
        },
        new("attr fold T", (_, h) => new FoldAttributes(h, T))
        {
            RequiredFlags = "",
            DestinationFlags = "X",
            Owner = false,
            Sudoer = true,
            Token = false,
            Tree = false,
        },
        new("quota set -p D", (_, h) => Admin(h, "quota", "set", NoOptions.Add("u", "5").Add("v", "1").Add("p", D)))
        {
            RequiredFlags = "q",
            Owner = false,
            Admin = true,
            Sudoer = true,
        },
        new("quota rm -p T", (_, h) => Admin(h, "quota", "rm", NoOptions.Add("u", "5").Add("p", T)))
        {
            RequiredFlags = "",
            DestinationFlags = "q",
            Owner = false,
            Admin = true,
            Sudoer = true,
        },
        new("quota rmnode -p T", (_, h) => Admin(h, "quota", "rmnode", NoOptions.Add("p", T)))
        {
            Owner = false,
            Admin = true,
            Token = false,
            Tree = false,
        },
        new("rmdir NODE", (_, h) => new RemoveDirectory(h, $"{D}/node"))
        {
            Owner = false,
            Token = false,
            Tree = false,
            AlternativeError = Errno.Busy,
        },
        RootOnly("file adjustreplica F", (_, h) => new AdjustReplicas(h, $"{D}/f", false)),
        RootOnly("file verify F", (_, h) => new VerifyReplicas(h, $"{D}/f", null)),
        RootOnly("file replicate, file move F", (w, h) =>
            new CopyReplica(h, $"{D}/f", w.Holder("f"), w.Other("f"), false)
        ),
        RootOnly("file layout F", (_, h) => new ChangeLayout(h, $"{D}/f", null, null, ChecksumType.Md5)),
        RootOnly("convert the layout of F", (_, h) =>
            new ConvertFile(h, $"{D}/f", LayoutId.Create(LayoutType.Replica, 1, ChecksumType.Adler32, 4))
        ),
        RootOnly("file drop F", (w, h) => new DropReplica(h, $"{D}/two", w.Other("two"))),
        RootOnly("file tag F", (w, h) => new TagPlace(h, $"{D}/f", w.Other("f"), PlaceTag.Add)),
        RootOnly("ns check", (_, h) => new CheckNamespace(h)),
        RootOnly("ns master NODE", (_, h) => new MoveMaster(h, "node")),
        RootOnly("ns master --enable, --disable", (_, h) => new SetMasterFailover(h, true)),
        RootOnly("ns master --log-clear", (_, h) => new ClearMasterLog(h)),
        Open("ns master --log", (_, h) => new ReadMasterLog(h)),
        Open("fs ls", (_, h) => new ListFilesystems(h)),
        Open("node ls", (_, h) => new ListNodes(h)),
        Open("group ls", (_, h) => new ListGroups(h)),
        Open("space ls", (_, h) => new ListSpaces(h)),
        Open("ns", (_, h) => new AskStatistics(h)),
        Open("version", (_, h) => new AskVersion(h)),
    ];

    private static Administer Admin(Head head, string noun, string verb, params string[] args) =>
        new(head, noun, verb, [.. args], NoOptions);

    private static Administer Admin(
        Head head,
        string noun,
        string verb,
        ImmutableSortedDictionary<string, string> options
    ) => new(head, noun, verb, [], options);

    private static ChangeAttributes Set(Head head, string path, string key, string value) =>
        new(head, path, ImmutableSortedDictionary<string, string>.Empty.Add(key, value), "", false);
}
