using Eos.Operations;
using Eos.Services;
using static Eos.Tests.Support.LabInMemory;
using static Eos.Tests.Unit.Growth.GrowthLimit;
using static Eos.Tests.Unit.Growth.GrowthSite;

namespace Eos.Tests.Unit.Growth;

/// <summary>
/// The listing commands, console pages and background passes whose cost is measured. All others are in
/// <see cref="GrowthExemptions"/>.
/// </summary>
internal static class GrowthTable
{
    public static readonly GrowthCase[] Rows =
    [
        .. Commands(),
        .. Changes(),
        .. Pages(),
        .. Passes(),
        .. Buckets().Select(row => row with { Fill = AddBuckets }),
    ];

    private static GrowthCase[] Commands() =>
        [
            Command(Linear, Root, "config", "dump"),
            Command(Flat, Root, "config", "ls"),
            Command(Linear, Root, "config", "changelog"),
            Command(Flat, Root, "access", "ls"),
            Command(Linear, Root, "health", ""),
            Command(Flat, Root, "vid", "ls"),
            Command(Flat, Ann, "whoami", ""),
            Command(Flat, Ann, "password", "ls"),
            Command(Linear, Root, "password", "ls"),
            Command(Flat, Ann, "s3", "key", "ls"),
            Command(Linear, Root, "s3", "key", "ls"),
            Command(Flat, Ann, "permissions", "explain", SharedFile),
            Command(Flat, Ann, "permissions", "who", SharedFile),
            Command(Linear, Root, "permissions", "preview", Homes),
            Command(Linear, Root, "preview", "allowance", "--allowance=7%"),
            Command(Flat, Ann, "preview", "purge"),
            Command(Linear, Root, "preview", "replicas", "2"),
            Command(Flat, Ann, "quota", ""),
            Command(Flat, Ann, "quota", "left", "--teams"),
            Command(Flat, Ann, "quota", "ls"),
            Command(Linear, Root, "quota", "ls"),
            Command(Flat, Ann, "recycle", ""),
            Command(Flat, Ann, "recycle", "ls"),
            Command(Linear, Bob, "recycle", "ls"),
            Command(Linear, Root, "recycle", "ls", "--all"),
            Command(Flat, Ann, "recycle", "purged"),
            Command(Flat, Ann, "share", "ls"),
            Command(Flat, Ann, "share", "ls", SharedFile),
            Command(Linear, Cem, "share", "ls"),
            Command(Linear, Root, "share", "ls", "--all"),
            Command(Flat, Ann, "share", "top"),
            Command(Linear, Cem, "share", "top"),
            Command(Flat, Ann, "snapshot", "history", SharedFile),
            Command(Flat, Root, "snapshot", "ls"),
            Command(Flat, Root, "tree", "ls"),
            Command(Flat, Root, "mirror", "status"),
            Command(Linear, Root, "sso", "status"),
            Command(Linear, Ann, "team", "ls"),
            Command(Flat, Ann, "user", "credentials"),
            Command(Linear, Root, "user", "followed"),
            Command(Linear, Ann, "user", "ls"),
            Command(Linear, Ann, "user", "names"),
            Command(Flat, Ann, "user", "names", $"--uid={Bob}"),
            Command(Flat, Ann, "user", "show"),
        ];

    /// <summary>The changes that search the bins, shares or accounts. Each can be repeated.</summary>
    private static GrowthCase[] Changes() =>
        [
            Command(Linear, Root, "config", "save", "copy --force"),
            Command(Flat, Ann, "share", "close", Folder),
            Command(Flat, Ann, "share", "open", Folder),
            Command(Flat, Ann, "recycle", "purge", "1999"),
            new("recycle restore", "ann: restore a tree that a mount has removed", Flat, site =>
                site.RunAsync(Ann, "recycle", "restore", site.Lab.RemoveAsOnMount(Ann, Scratch))
            ),
            new("user disable", "root: disable and enable a user", Flat, async site =>
            {
                await site.RunAsync(Root, "user", "disable", "user1");
                await site.RunAsync(Root, "user", "enable", "user1");
            }),
        ];

    private static GrowthCase[] Pages() =>
        [
            Page(Flat, Ann, "files/access", $"path={Homes}/ann"),
            Page(Flat, Ann, "files/history", $"path={SharedFile}"),
            Page(Flat, Ann, "files/rights", $"path={SharedFile}"),
            Page(Flat, Root, "snapshots"),
            Page(Flat, Ann, "bin", "limit=50"),
            Page(Flat, Bob, "bin", "limit=50"),
            Page(Linear, Bob, "bin"),
            Page(Linear, Bob, "bin", "text=missing", "limit=50"),
            Page(Flat, Root, "bins", "limit=50"),
            Page(Linear, Root, "bins"),
            Page(Flat, Ann, "credentials"),
            Page(Flat, Ann, "files", $"path={Homes}/ann"),
            Page(Flat, Ann, "files", $"path={Homes}/ann", "sort=size"),
            Page(Linear, Root, "quota"),
            Page(Linear, Root, "quota/charged"),
            Page(Flat, Root, "quota/charged", "limit=50"),
            Page(Flat, Ann, "quota/left"),
            Page(Flat, Ann, "s3"),
            Page(Flat, Root, "s3", "limit=50"),
            Page(Flat, Root, "s3", "user=ann"),
            Page(Flat, Ann, "shares"),
            Page(Linear, Root, "shares/all"),
            Page(Flat, Root, "shares/all", "limit=50"),
            Page(Flat, Ann, "shares/news"),
            Page(Flat, Ann, "shares/who", $"path={SharedFile}"),
            Page(Linear, Root, "sso"),
            Page(Linear, Root, "teams"),
            Page(Flat, Root, "teams", "limit=10"),
            Page(Linear, Root, "users"),
            Page(Flat, Root, "users", "limit=50"),
        ];

    /// <summary>No index lists a user's own buckets, so these read the names of all.</summary>
    private static GrowthCase[] Buckets() =>
        [
            Command(Linear, Ann, "s3", "bucket", "ls"),
            Command(Linear, Bob, "s3", "bucket", "ls"),
            Command(Linear, Root, "s3", "public", "ls"),
            Page(Linear, Ann, "buckets"),
        ];

    private static GrowthCase[] Passes() =>
        [
            Pass(Flat, new CloneService()),
            Pass(Flat, new ConverterService()),
            Pass(Linear, new HealthService()),
            Pass(Linear, new InspectorService()),
            Pass(Linear, new LruService()),
            Pass(Linear, new RepairService(TimeSpan.FromMinutes(1))),
            Pass(Linear, new WalkingRepairService(TimeSpan.FromMinutes(1))),
            Pass(Flat, new LifecycleService()),
            Pass(Flat, new TrackerService()),
            Command(Linear, Root, "recycle", "clean", "--count") with
            {
                Subject = nameof(RecycleService),
            },
            new(nameof(QuotaWatch), "the first quota census", Linear, site =>
                Task.FromResult(
                    site.Eos.Do(new QuotaCensusOperation(site.Eos.Head(), new QuotaCensus(), site.Eos.Facts).RunAsync)
                )
            ),
        ];

    private static GrowthCase Command(GrowthLimit limit, uint uid, string noun, string verb, string arguments = "")
    {
        var command = $"{noun} {verb}".TrimEnd();
        return new(command, $"{NameOf(uid)}: {command} {arguments}".TrimEnd(), limit, site =>
            site.RunAsync(uid, noun, verb, arguments)
        );
    }

    private static GrowthCase Page(GrowthLimit limit, uint uid, string route, params string[] parameters) =>
        new($"/{route}", $"{NameOf(uid)}: /{route} {string.Join(' ', parameters)}".TrimEnd(), limit, site =>
            site.GetAsync(uid, route, parameters)
        );

    /// <summary>Measures how a service finds its work. The jobs do not run.</summary>
    private static GrowthCase Pass(GrowthLimit limit, IService service) =>
        new(service.GetType().Name, service.Name, limit, site => Task.FromResult(site.PlanJobs(service)));

    private static string NameOf(uint uid) =>
        uid switch
        {
            Ann => "ann",
            Bob => "bob",
            Cem => "cem",
            _ => "root",
        };
}
