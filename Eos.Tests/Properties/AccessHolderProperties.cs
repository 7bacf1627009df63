using Eos.Identity;
using Eos.Tests.Support;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Properties;

/// <summary>Compares <c>permissions who</c> and <c>explain</c> with real requests.</summary>
public sealed class AccessHolderProperties
{
    private static readonly (uint Uid, string Name)[] People = [(Ann, "ann"), (Bob, "bob"), (Cem, "cem"), (77, "77")];

    [Fact]
    public void The_lists_agree_with_real_attempts_for_random_modes_ACLs_and_shares() => Seeds.ForAll(60, chance =>
        {
            var lab = new LabInMemory();
            lab.Run(Root, "space config default space.token.generation=1");
            lab.Mkdir(Root, "/eos/dev/open", "777");
            var top = Choose(chance, Lab, $"{Homes}/ann", "/eos/dev/open") + "/top";
            string[] paths = [top, $"{top}/sub", $"{top}/sub/file"];
            lab.Mkdir(Ann, paths[0]);
            lab.Mkdir(Ann, paths[1]);
            lab.Put(Ann, paths[2]);
            var links = new List<AdminRecord>();
            for (var changes = chance.Next(10); changes > 0; changes--)
            {
                if (Change(lab, chance, Choose(chance, paths)) is Report { Records: [var share] } && share["url"] != "")
                    links.Add(share);
            }

            lab.Eos.Now += TimeSpan.FromSeconds(2);
            lab.Eos.ClearPathCache();
            var path = Choose(chance, paths[1..]);
            var rows = lab.Run(Root, $"permissions who {path}").Records.ToList();
            foreach (var link in links)
            {
                var claim = Claim.Nobody with { Door = "https", Token = link["url"]!["/s/".Length..] };
                var reads = lab.Eos.Do(h => Reading(h with { Claim = claim }, path)) is not Refused;
                Assert.Equal(reads, AccessOf(rows.FindAll(row => row["id"] == link["id"])).Reads);
            }

            var anonymous = AccessOf(rows.FindAll(row => row["kind"] == "anonymous"));
            Assert.Equal(Attempt(lab, VirtualIdentity.NobodyId, path), anonymous);
            foreach (var (uid, name) in People)
                Assert.Equal((name, Attempt(lab, uid, path)), (name, AccessOf(RowsAbout(name, rows))));
            foreach (var (uid, _) in People)
                CheckExplanation(lab, uid, path);
        });

    private static T Choose<T>(Random chance, params T[] values) => values[chance.Next(values.Length)];

    private static IFinal Change(LabInMemory lab, Random chance, string path)
    {
        var user = Choose(chance, Ann, Ann, Bob, Cem);
        var mode = Convert.ToUInt32(Choose(chance, "700", "750", "770", "755", "705", "711", "733", "777"), 8);
        var subject = Choose(chance, $"u:{Bob}", $"u:{Cem}", $"g:{Gid}", "z");
        var acl = NoOptions.Add("sys.acl", $"{subject}:{Choose(chance, "rx", "rwx", "!r", "!w", "!x")}");
        var recipient = Choose(chance, "--link", "--with=cem", "--with=cem --write", "--with=lab --write");
        return chance.Next(6) switch
        {
            0 => lab.Eos.Do(h => new ChangeMode(h, path, mode)),
            1 => lab.Eos.Do(h => new ChangeAttributes(h, path, acl, "", false)),
            2 => lab.Eos.Do(h => new ChangeOwner(h, path, $"{user}", "", false)),
            _ => lab.Try(user, $"share add {path} {recipient}"),
        };
    }

    private static void CheckExplanation(LabInMemory lab, uint uid, string path)
    {
        var allowed = lab.Run(Root, $"permissions explain {path} --user={uid}")
            .Records.Where(row => row["access"] == "allow")
            .Select(row => row["action"])
            .ToHashSet();
        var explained = (allowed.Overlaps(["read", "list"]), allowed.Overlaps(["write", "create"]));

        Assert.Equal((uid, Attempt(lab, uid, path)), (uid, explained));
        Assert.Equal((uid, lab.Try(uid, $"share add {path} --link") is Report), (uid, allowed.Contains("share")));
    }

    /// <summary>A user's own row is complete. Without one, the user's groups and shares add up.</summary>
    private static List<AdminRecord> RowsAbout(string name, List<AdminRecord> rows)
    {
        var own = rows.FindAll(row => row["kind"] == "user" && row["with"] == name);
        if (own.Find(row => row["id"] == "") is { } complete)
            return [complete];
        var isMember = name is "ann" or "bob";
        return [.. own, .. rows.Where(row => row["kind"] == "users" || (row["kind"] == "team" && isMember))];
    }

    private static (bool Reads, bool Writes) AccessOf(List<AdminRecord> rows) =>
        (
            rows.Exists(row => row["access"] is "read" or "write"),
            rows.Exists(row => row["access"] is "write" or "write-only")
        );

    private static (bool Reads, bool Writes) Attempt(LabInMemory lab, uint uid, string path)
    {
        var target = IsFile(path) ? path : $"{path}/new";
        var written = lab.Eos.Do(h => new OpenWrite(h, target, 1, true, null) { IsTrial = true }, uid);
        return (lab.Eos.Do(h => Reading(h, path), uid) is not Refused, written is not Refused);
    }

    private static IRequest Reading(Head head, string path) =>
        IsFile(path) ? new OpenRead(head, path) : new List(head, path, "", true);

    private static bool IsFile(string path) => path.EndsWith("/file", StringComparison.Ordinal);
}
