using Eos.Api;
using Eos.Gateway;
using Eos.Identity;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Properties;

/// <summary>Compares <c>permissions who</c> and <c>explain</c> with real requests.</summary>
public sealed class AccessHolderProperties
{
    /// <summary>A directory without POSIX permissions.</summary>
    private const string Open = "/eos/dev/open";

    private static readonly (uint Uid, string Name)[] People = [(Ann, "ann"), (Bob, "bob"), (Cem, "cem"), (77, "77")];

    [Fact]
    public void The_lists_agree_with_real_attempts_for_random_permissions_and_shares() => Seeds.ForAll(100, chance =>
        {
            var lab = new LabInMemory();
            lab.Run(Root, "space config default space.token.generation=1");
            lab.Eos.Instance.AllowAnonymous();
            lab.Mkdir(Root, Open, "777");
            var top = Choose(chance, Lab, $"{Homes}/ann", Open) + "/top";
            string[] paths = [top, $"{top}/sub", $"{top}/sub/file"];
            lab.Mkdir(Ann, paths[0]);
            lab.Mkdir(Ann, paths[1]);
            lab.Put(Ann, paths[2]);
            var links = new List<AdminRecord>();
            for (var changes = chance.Next(14); changes > 0; changes--)
            {
                if (Change(lab, chance, Choose(chance, paths)) is Report { Records: [var share] } && share["url"] != "")
                    links.Add(share);
            }

            string[] names = [Choose(chance, paths[1..])];
            if (IsFile(names[0]) && chance.Next(3) == 0)
            {
                var other = Choose(chance, top, Lab, $"{Homes}/cem") + "/file";
                lab.Eos.Must(h => new MountProtocol.MakeHardLink(h, paths[2], other));
                names = Choose<string[]>(chance, [paths[2], other], [other, paths[2]]);
            }

            lab.Eos.Now += TimeSpan.FromSeconds(2);
            lab.Eos.ClearPathCache();
            var rows = lab.Run(Root, $"permissions who {names[0]}").Records.ToList();
            if (names is [var path])
                CheckPath(lab, path, rows, links);
            else
                CheckHardLinks(lab, names, rows, links);
            foreach (var (uid, _) in People)
                CheckExplanation(lab, uid, names[0]);
        });

    private static void CheckPath(LabInMemory lab, string path, List<AdminRecord> rows, List<AdminRecord> links)
    {
        foreach (var link in links)
            Assert.Equal(Reads(lab, link, path), AccessOf(rows.FindAll(row => row["id"] == link["id"])).Reads);

        var anonymous = AccessOf(rows.FindAll(row => row["kind"] == "anonymous"));
        Assert.Equal(AttemptAll(lab, VirtualIdentity.NobodyId, path), anonymous);
        foreach (var (uid, name) in People)
            Assert.Equal((name, AttemptAll(lab, uid, path)), (name, AccessOf(RowsAbout(name, rows))));
    }

    /// <summary>The rows for the first name hold, and the whole list has the access by every name.</summary>
    private static void CheckHardLinks(LabInMemory lab, string[] paths, List<AdminRecord> rows, List<AdminRecord> links)
    {
        var isAdded = rows.ToLookup(row => row["reason"] == "hard-link");
        foreach (var (uid, name) in People)
        {
            var own = RowsAbout(name, [.. isAdded[false]]);
            var listed = AccessOf([.. own, .. isAdded[true].Where(Includes(name))]);
            Assert.True(Covers(AttemptAll(lab, uid, paths[0]), AccessOf(own)), name);
            Assert.All(paths, path => Assert.True(Covers(listed, AttemptAll(lab, uid, path)), name));
        }

        var reading = links
            .SelectMany(
                link => paths.Where(path => Reads(lab, link, path)),
                (link, path) => $"{link["id"]} reads {path}"
            )
            .ToList();
        Assert.True(
            reading.Count > 0 == AccessOf(rows.FindAll(row => row["kind"] == "link")).Reads,
            string.Join('\n', reading.Concat(rows.Select(row => string.Join(' ', row.Pairs))))
        );

        static bool Covers((bool Reads, bool Writes) more, (bool Reads, bool Writes) less) =>
            (more.Reads || !less.Reads) && (more.Writes || !less.Writes);
    }

    private static bool Reads(LabInMemory lab, AdminRecord link, string path)
    {
        // An ended link has no page. Its holder is anonymous, which has a row of its own.
        if (lab.Try(Root, $"share link --code={link["url"]!.Split('/')[^1]}") is not Report { Records: [var opened] })
            return false;
        var claim = Claim.Nobody with { Door = "https", Token = opened["token"]! };
        return lab.Eos.Do(h => Reading(h with { Claim = claim }, path)) is not Refused;
    }

    private static T Choose<T>(Random chance, params T[] values) => values[chance.Next(values.Length)];

    private static IFinal? Change(LabInMemory lab, Random chance, string path)
    {
        var user = Choose(chance, Ann, Ann, Bob, Cem);
        var mode = Convert.ToUInt32(Choose(chance, "700", "750", "770", "755", "705", "711", "733", "777"), 8);
        var subject = Choose(chance, $"u:{Bob}", $"u:{Cem}", $"g:{Gid}", "z");
        var acl = NoOptions.Add("sys.acl", $"{subject}:{Choose(chance, "rx", "rwx", "!r", "!w", "!x")}");
        var recipient = Choose(chance, "--link", "--with=cem", "--with=cem --write", "--with=lab --write");
        var named = $"{Choose(chance, $"u:{Bob}", $"u:{Cem}", $"g:{Gid}")}:{Bits()}";
        var posix = NoOptions.Add(PosixAcl.AccessKey, $"u::rwx,{named},g::{Bits()},m::{Bits()},o::{Bits()}");
        var kind = chance.Next(10);
        if (kind >= 8 && !IsFile(path))
        {
            lab.SetPolicy(path, Statement(chance, path.Split('/')[^1]));
            return null;
        }

        return kind switch
        {
            0 => lab.Eos.Do(h => new ChangeMode(h, path, mode)),
            1 => lab.Eos.Do(h => new ChangeAttributes(h, path, acl, "", false)),
            2 => lab.Eos.Do(h => new ChangeOwner(h, path, $"{user}", "", false)),
            3 when !path.StartsWith(Open, StringComparison.Ordinal) => lab.Eos.Must(h => new ChangeAttributes(
                h,
                path,
                posix,
                "",
                false
            )),
            4 => lab.Try(Bob, $"share leave {path}"),
            _ => lab.Try(user, $"share add {path} {recipient}"),
        };

        string Bits() => Choose(chance, "---", "--x", "r-x", "rwx");
    }

    private static string Statement(Random chance, string bucket) =>
        $$"""
            "Effect":"{{Choose(chance, "Allow", "Allow", "Deny")}}",
            "Principal":{"AWS":"{{Choose(chance, "*", "arn:aws:iam:::user/cem", "arn:aws:iam:::group/lab")}}"},
            "Action":"s3:{{Choose(chance, "*", "GetObject", "PutObject", "ListBucket")}}",
            "Resource":["arn:aws:s3:::{{bucket}}","arn:aws:s3:::{{bucket}}/*"]
            """;

    private static void CheckExplanation(LabInMemory lab, uint uid, string path)
    {
        var allowed = lab.Run(Root, $"permissions explain {path} --user={uid}")
            .Records.Where(row => row["access"] == "allow")
            .Select(row => row["action"])
            .ToHashSet();
        var explained = (allowed.Overlaps(["read", "list"]), allowed.Overlaps(["write", "create"]));

        Assert.Equal((uid, Attempt(lab, uid, path)), (uid, explained));
        var reads = explained.Item1 || allowed.Overlaps(["s3-read", "s3-list"]);
        var writes = explained.Item2 || allowed.Overlaps(["s3-write", "s3-create"]);
        Assert.Equal((uid, AttemptAll(lab, uid, path)), (uid, (reads, writes)));
        Assert.Equal((uid, lab.Try(uid, $"share add {path} --link") is Report), (uid, allowed.Contains("share")));
    }

    /// <summary>A user's own row is complete. Without one, the user's groups and shares add up.</summary>
    private static List<AdminRecord> RowsAbout(string name, List<AdminRecord> rows) =>
        rows.Find(row => (row["kind"], row["with"], row["id"]) == ("user", name, "")) is { } complete
            ? [complete]
            : [.. rows.Where(Includes(name))];

    private static Func<AdminRecord, bool> Includes(string name) =>
        row => row["kind"] == "users" || row["with"] == name || (row["kind"] == "team" && name is "ann" or "bob");

    private static (bool Reads, bool Writes) AccessOf(List<AdminRecord> rows) =>
        (
            rows.Exists(row => row["access"] is "read" or "write"),
            rows.Exists(row => row["access"] is "write" or "write-only")
        );

    private static (bool Reads, bool Writes) Attempt(LabInMemory lab, uint uid, string path)
    {
        var written = lab.Eos.Do(h => Writing(h, path), uid);
        return (lab.Eos.Do(h => Reading(h, path), uid) is not Refused, written is not Refused);
    }

    /// <summary>Also sends S3 requests to each bucket on the path.</summary>
    private static (bool Reads, bool Writes) AttemptAll(LabInMemory lab, uint uid, string path)
    {
        var (reads, writes) = Attempt(lab, uid, path);
        var names = path.Split('/');
        for (var depth = 2; depth <= names.Length; depth++)
        {
            var above = string.Join('/', names[..depth]);
            var bucket = (lab.Eos.Do(h => new Inform(h, above)) as DirectoryInformation)?.Directory;
            if (bucket is null || BucketPolicy.Of(bucket) is null)
                continue;

            var at = new KeyAddress(above, bucket.Id, string.Join('/', names[depth..]));
            var context = PolicyCondition.ContextOf("h", lab.Eos.Now);
            GrantQuery reading = IsFile(path)
                ? new(at, S3Right.READ, "") { Policy = new(["GetObject"], at.Key, context) }
                : new(at, S3Right.READ, null) { Policy = new(["ListBucket"], null, context) };
            var writing = new GrantQuery(at, S3Right.WRITE, null) { Policy = new(["PutObject"], at.Key, context) };
            reads |= IsGranted(lab, uid, reading, h => Reading(h, path));
            writes |= IsGranted(lab, uid, writing, h => Writing(h, path));
        }

        return (reads, writes);
    }

    private static bool IsGranted(LabInMemory lab, uint uid, GrantQuery query, Func<Head, IRequest> create)
    {
        var (head, facts) = (lab.Eos.Head(uid), lab.Eos.Facts);
        var credentials = new Credentials(Proof.AccessKey, uid, uid, facts.Users().User(uid), "h", "");
        var who = Mapping.Map(credentials, facts.Vid, facts.Users(), facts.OpenToken).Who;
        var request = create(head with { Claim = head.Claim with { Grant = query } });
        return lab.Eos.Do(Routes.FindOperation(request, who, facts)!.RunAsync) is not Refused;
    }

    private static OpenWrite Writing(Head head, string path) =>
        new(head, IsFile(path) ? path : $"{path}/new", 1, true, null) { Intent = new() { IsTrial = true } };

    private static IRequest Reading(Head head, string path) =>
        IsFile(path) ? new OpenRead(head, path) : new List(head, path, "", true);

    private static bool IsFile(string path) => path.EndsWith("/file", StringComparison.Ordinal);
}
