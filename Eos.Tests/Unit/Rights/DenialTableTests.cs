using Eos.Api;
using Eos.Gateway;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Unit.Rights.Effects;
using static Eos.Tests.Unit.Rights.RightsWorld;

namespace Eos.Tests.Unit.Rights;

/// <summary>Tries every kind of denial against every request type: by path, by file id and by hard link.</summary>
public sealed class DenialTableTests
{
    /// <summary>A directory and a file to which no denial applies.</summary>
    internal const string Other = "/eos/dev/other",
        Spare = $"{Other}/spare";

    private const string File = $"{D}/x",
        Flags = "mcAXp";

    private const uint User = RightsWorld.Owner;

    private static readonly VirtualIdentity Owner = new(new(User, User), "owner", "h", Proof.ClusterKey);

    private static readonly Dictionary<string, Denial> Denials = new()
    {
        ["mode 000"] = new(ByName, w => w.Eos.Must(h => new ChangeMode(h, D, 0))),
        ["ACL !x"] = new(ByName, w => Acl(w, "!x")),
        ["ACL !r"] = OfHome(Lists | Inspects | Reads, w => Acl(w, "!r")),
        ["ACL !w"] = OfHome(OnNames | Writes | Touches, w => Acl(w, "!w")),
        ["immutable"] = OfHome(OnNames | Writes | Touches | SetsTimes | Links | WritesOpenFile | RenewsOpen, w =>
            Acl(w, "i")
        ),
        ["write-once"] = OfHome(Writes | Touches | Deletes | Moves, w => Acl(w, "wo")),
        ["sticky bit"] = OfHome(Writes | Touches | Deletes | Moves | Links, GiveAwayAndMakeSticky),
        ["public level"] = new(ByName, MakePublic, VirtualIdentity.Nobody("h", "")),
        ["token for another path"] = new(ByName, _ => { }, WithToken("rwx" + Flags, $"{Other}/")),
        ["read-only token"] = new(Changes, _ => { }, WithToken("rx", "/eos/dev/")),
        ["macaroon for another path"] = new(ByName, _ => { }, WithScope(Activities.All, Other)),
        ["macaroon for listing"] = new(
            Changes | Reads,
            _ => { },
            WithScope(Activities.List | Activities.ReadMetadata, "/eos/dev")
        ),
        ["read-only S3 grant"] = new(
            Changes,
            _ => { },
            Owner with
            {
                Caller = Owner.Caller with { Grant = new(Stranger, IsReadOnly: true), IsLent = true },
            }
        ),
        ["Deny ListBucket"] = new(Lists, w => Deny(w, "ListBucket", "")),
        ["Deny GetObject"] = new(Reads | Moves | Links, w => Deny(w, "GetObject", "/*")),
        ["Deny PutObject"] = new(Creates | Writes | Touches | SetsTimes | Configures | Links, w =>
            Deny(w, "PutObject", "/*")
        ),
        ["Deny DeleteObject"] = new(Deletes | Moves | Links, w => Deny(w, "DeleteObject", "/*")),
        ["WebDAV lock"] = new(Writes | Touches | Deletes | Moves | Links, w => DavLock(w, File, isDeep: false)),
        ["deep WebDAV lock"] = OfHome(OnNames | Writes | Touches | Links, w => DavLock(w, D, isDeep: true)),
        ["legal hold"] = ObjectLock(ObjectAttributes.LegalHold, "ON"),
        ["retention"] = ObjectLock(ObjectAttributes.Retention, new Retention(true, long.MaxValue / 1_000_000).Text),
        ["application lock"] = new(Reads | Writes | ReadsOpenFile | WritesOpenFile, w =>
            Assert.IsType<Report>(w.Eos.Do(h => new Administer(h, "file", "lock", [File], NoOptions)))
        ),
    };

    /// <summary>How a request names the file D/x.</summary>
    private enum Way
    {
        Path,
        Id,

        /// <summary>By a hard link in another directory.</summary>
        LinkElsewhere,

        /// <summary>By its path, which is a hard link to a file in another directory.</summary>
        HomeElsewhere,
    }

    /// <param name="Stops">The effects that must fail.</param>
    /// <param name="Who">The caller, or null for the owner.</param>
    private sealed record Denial(Effects Stops, Action<RightsWorld> Apply, VirtualIdentity? Who = null)
    {
        /// <summary>The effects that must fail if the file's record is in another directory.</summary>
        public Effects StopsAway { get; init; } = Stops;
    }

    public static TheoryData<string> Names => [.. Denials.Keys];

    [Fact]
    public void Every_request_type_has_a_sample()
    {
        var types = typeof(IRequest)
            .Assembly.GetTypes()
            .Where(t => t.IsAssignableTo(typeof(IRequest)) && !t.IsAbstract);

        var at = Create(Way.Path);

        Assert.Empty(types.Except(DenialRequests.All.Select(row => row.Create(at).GetType())));
    }

    [Fact]
    public void Without_a_denial_the_owner_can_send_every_request_that_does_not_need_root() =>
        AssertNone(
            from way in Enum.GetValues<Way>()
            from row in DenialRequests.All
            where row.Effect is not (None or NeedsRoot) && (way != Way.LinkElsewhere || OnFile.HasFlag(row.Effect))
            let at = Create(way)
            let request = row.Create(at)
            where
                !(
                    request is PrefetchProtocol.Prefetch or KeyProtocol.RemoveKeys
                    && way is Way.LinkElsewhere or Way.HomeElsewhere
                )
            let answer = Send(at.World, request, Owner)
            where IsDenied(answer)
            select $"{NameOf(request)} by {way}: {answer}"
        );

    [Theory]
    [MemberData(nameof(Names))]
    public void A_denial_stops_every_request_with_a_denied_effect_and_nothing_changes(string name)
    {
        var denial = Denials[name];
        AssertNone(
            from way in Enum.GetValues<Way>()
            let stops = way switch
            {
                Way.LinkElsewhere => denial.Stops & OnFile,
                Way.HomeElsewhere => denial.StopsAway,
                _ => denial.Stops | NeedsRoot,
            }
            from problem in Try(denial, way, stops)
            select problem
        );
    }

    [Theory]
    [InlineData("Deny ListBucket", "find")]
    [InlineData("Deny DeleteObject", "rm")]
    [InlineData("Deny DeleteObject", "recycle")]
    [InlineData("Deny PutObject", "chown")]
    public void A_Deny_stops_a_walk_that_begins_at_or_above_its_bucket(string name, string command)
    {
        foreach (var top in (string[])[Other, $"{Other}/d"])
        {
            var world = Create(Way.Path).World;
            world.Eos.Must(h => new RemoveDirectory(h, $"{D}/node"));
            Denials[name].Apply(world);
            world.Eos.Must(h => new Rename(h, D, $"{Other}/d", false));
            if (command == "recycle")
                Set(world, Other, RecycleBin.Key, "/eos/dev/proc/recycle/");
            var before = world
                .Snapshot()
                .Where(line => line.StartsWith($"{Other}/d/x ", StringComparison.Ordinal))
                .ToList();
            IRequest request = command switch
            {
                "find" => new Find(world.As(User), top, "", FindQuery.Everything),
                "chown" => new ChangeOwner(world.As(User), top, "", "51", false) { Recursive = true },
                _ => new RemoveTree(world.As(User), top),
            };

            Assert.True(IsDenied(world.Eos.Do(request)), $"{command} {top}");
            Assert.Contains(Assert.Single(before), world.Snapshot());
        }
    }

    /// <summary>Sends the requests that have one of the effects, and describes what went wrong.</summary>
    private static IEnumerable<string> Try(Denial denial, Way way, Effects stops)
    {
        var at = Create(way);
        var requests = DenialRequests
            .All.Where(row => (stops & row.Effect) != None)
            .Select(row => row.Create(at))
            .ToList();
        denial.Apply(at.World);
        var before = at.World.Snapshot();

        foreach (var request in requests)
        {
            at.World.Eos.ClearPathCache();
            if (Send(at.World, request, denial.Who ?? Owner) is var answer && !IsDenied(answer))
                yield return $"{NameOf(request)} by {way} is not denied: {answer}";
            var after = at.World.Snapshot();
            if (!before.SequenceEqual(after))
                yield return $"{NameOf(request)} by {way} has changed something";
            before = after;
        }
    }

    private static Address Create(Way way)
    {
        var world = new RightsWorld(mode: 0x1ff);
        var eos = world.Eos;
        eos.Must(h => new MakeDirectory(h, Other, false, 0x1ff));
        eos.Must(h => new ChangeOwner(h, Other, $"{User}", $"{User}", false));
        foreach (var directory in (string[])[D, Other])
            Set(world, directory, EntryAcl.SysKey, $"u:{User}:{Flags}");
        Set(world, $"{D}/empty", AttributeRules.LinkKey, Model);
        eos.Put(Spare, User);
        eos.Put(way == Way.HomeElsewhere ? $"{Other}/home" : File, User);
        switch (way)
        {
            case Way.Id:
                var file = Assert.IsType<FileInformation>(eos.Do(h => new Inform(h, File)));
                return new(world, Owner, $"fid:{file.File.Id.Value}", D, "x");
            case Way.LinkElsewhere:
                eos.Must(h => new MountProtocol.MakeHardLink(h, File, $"{Other}/link"), User);
                return new(world, Owner, $"{Other}/link", Other, "link");
            case Way.HomeElsewhere:
                eos.Must(h => new MountProtocol.MakeHardLink(h, $"{Other}/home", File), User);
                break;
        }
        return new(world, Owner, File, D, "x");
    }

    private static IFinal Send(RightsWorld world, IRequest request, VirtualIdentity who)
    {
        var facts = world.Eos.Facts with { PublicAccessLevel = 3 };
        return world.Eos.Do(Routes.FindOperation(request, who, facts)!.RunAsync);
    }

    private static bool IsDenied(IFinal answer) =>
        answer
            is Refused { Why: Errno.AccessDenied or Errno.NotPermitted or Errno.Busy }
                or TreeDone { Faults: > 0 }
                or KeyProtocol.KeysRemoved { Keys.IsEmpty: true }
                or PrefetchProtocol.Prefetched { Files.IsEmpty: true };

    private static string NameOf(IRequest request) =>
        request is Administer command
            ? $"{command.Noun} {command.Verb}"
            : $"{request.GetType().Name} ({request.Command})";

    private static void AssertNone(IEnumerable<string> problems)
    {
        var text = string.Join('\n', problems);
        Assert.True(text.Length == 0, text);
    }

    /// <summary>A denial by a directory, which guards its names and the files whose records it holds.</summary>
    private static Denial OfHome(Effects stops, Action<RightsWorld> apply) =>
        new(stops, apply) { StopsAway = stops & ~OnFile };

    /// <summary>An object lock guards a file's data, which outlives the removal of one of its hard links.</summary>
    private static Denial ObjectLock(string key, string value)
    {
        const Effects stops = Writes | Touches | SetsTimes | Links | WritesOpenFile | RenewsOpen | Deletes | Moves;
        return new(stops, w => Set(w, File, key, value)) { StopsAway = stops & OnFile };
    }

    private static void Acl(RightsWorld world, string flags) =>
        Set(world, D, EntryAcl.SysKey, $"u:{User}:{Flags}{flags}");

    private static void Deny(RightsWorld world, string action, string objects) =>
        Set(
            world,
            D,
            BucketPolicy.Key,
            $$"""{"Statement":[{"Effect":"Deny","Principal":"*","Action":"s3:{{action}}","Resource":"arn:aws:s3:::d{{objects}}"}]}"""
        );

    private static void DavLock(RightsWorld world, string path, bool isDeep)
    {
        var held = new WriteLock("id", world.Eos.Now.Seconds + 60, IsShared: false, isDeep, path, "");
        Set(world, path, held.Key, held.Text);
    }

    private static void GiveAwayAndMakeSticky(RightsWorld world)
    {
        world.Eos.Must(h => new ChangeMode(h, D, 0x3ff));
        foreach (var (path, isOfLink) in new[] { (D, false), (File, false), (File, true) })
            world.Eos.Must(h => new ChangeOwner(h, path, $"{Stranger}", "", isOfLink));
    }

    private static void MakePublic(RightsWorld world) => Set(world, D, EntryAcl.SysKey, $"z:rwx{Flags}");

    private static VirtualIdentity WithToken(string permission, string path) =>
        Owner with
        {
            Caller = Owner.Caller with
            {
                Token = new(permission, [path], Tree: true) { Issuer = new(User, User, [], []) },
            },
        };

    private static VirtualIdentity WithScope(Activities activities, string path) =>
        Owner with
        {
            Scopes = new([new(activities, path)]),
        };

    /// <summary>Sets an attribute as root. It uses an S3 key, because only S3 may change bucket settings.</summary>
    private static void Set(RightsWorld world, string path, string key, string value)
    {
        var request = new ChangeAttributes(world.As(0), path, NoOptions.Add(key, value), "", false);
        var root = RecycleBin.Keeper with { Proof = Proof.AccessKey };
        Assert.IsType<Done>(world.Eos.Do(new OwnershipOperation(request, root, world.Eos.Facts).RunAsync));
    }
}
