using System.Text.Json.Nodes;
using Eos.Api;
using Eos.Cli;
using Eos.Client;
using Eos.Host.Http;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Services;
using Eos.Tests.Support;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;
using static Eos.Tests.Support.LabInMemory;

namespace Eos.Tests.Unit.Growth;

/// <summary>An in-memory instance of a given size, and the ways to put work on it.</summary>
internal sealed class GrowthSite(int size)
{
    /// <summary>A file that Ann has shared with Bob.</summary>
    public const string SharedFile = $"{Homes}/ann/shared";

    /// <summary>Two directories of Ann, with one file each.</summary>
    public const string Folder = $"{Homes}/ann/folder",
        Scratch = $"{Homes}/ann/scratch";

    private const uint FirstUid = 80_000;

    private static readonly ServiceSettings ServiceDefaults = ServiceSettings.From(
        new Settings(Settings.Reference, "eos.services")
    );

    public int Size => size;

    public LabInMemory Lab { get; } = new();

    public NamespaceInMemory Eos => Lab.Eos;

    /// <summary>
    /// Creates a site with <paramref name="size"/> more users. Each has a home with a quota, a file shared with
    /// Cem, a key and a password, and every fifth has a team. Bob has deleted as many files. Ann has the same at every
    /// size.
    /// </summary>
    public static GrowthSite Filled(int size)
    {
        var site = new GrowthSite(size);
        site.Lab.Run(Root, "recycle config --lifetime=86400");
        site.Lab.Run(Root, "space config default space.inspector=on");
        site.AddBelongings(Ann, "ann", recipient: "bob");
        site.Lab.Put(Ann, $"{Homes}/ann/deleted");
        site.Lab.Remove(Ann, $"{Homes}/ann/deleted");
        foreach (var directory in new[] { Folder, Scratch })
        {
            site.Lab.Mkdir(Ann, directory);
            site.Lab.Put(Ann, $"{directory}/file");
        }

        site.AddUsers();
        for (var number = 0; number < size; number++)
        {
            site.Lab.Put(Bob, $"{Homes}/bob/result-{number}");
            site.Lab.Remove(Bob, $"{Homes}/bob/result-{number}");
        }

        site.Eos.Settle();
        site.Eos.HasRoster = true;
        return site;
    }

    /// <summary>Creates one bucket of Ann, and <see cref="Size"/> of Bob.</summary>
    public static void AddBuckets(GrowthSite site)
    {
        const string Buckets = "/eos/dev/s3";
        site.Eos.Must(head => new MakeDirectory(head, Buckets, true, 0x1ff));
        site.Lab.Mkdir(Ann, $"{Buckets}/of-ann");
        for (var number = 0; number < site.Size; number++)
            site.Lab.Mkdir(Bob, $"{Buckets}/of-bob-{number}");
    }

    /// <summary>Runs a command in the syntax of <see cref="LabInMemory.Request"/>, and fetches all its parts.</summary>
    public Task<Report> RunAsync(uint uid, string noun, string verb, string arguments = "")
    {
        var request = Request(Eos.Head(uid), $"noun verb {arguments}".TrimEnd());
        return ClientOf(uid).AdministerAsync(noun, verb, request.Arguments, request.Options);
    }

    /// <summary>Calls a route of the console, with parameters of the form <c>name=value</c>.</summary>
    public async Task<JsonNode> GetAsync(uint uid, string name, params string[] parameters)
    {
        var route = ConsoleRoutes.All.Single(one => one.Name == name && one.Method == ConsoleRoutes.Get);
        var values = parameters.Select(one => one.Split('=', 2)).ToDictionary(pair => pair[0], pair => pair[1]);
        route.Check(values);

        using var body = new MemoryStream();
        var http = new DefaultHttpContext { Response = { Body = body } };
        var client = ClientOf(uid);
        var dependencies = new ConsoleDependencies(
            DataPort.Settings with
            {
                S3 = new(0, 0, []) { Instance = Eos.Settings.Instance },
            },
            Ports: null!,
            () => client,
            Callers: null!,
            Logins: null!,
            Contents: null!,
            CommandService.RunAsync,
            Accounts: null!
        );
        var call = new ConsoleCall(http, route, values, RequestCredentials: null!, client, dependencies);
        await (route.Handler?.Invoke(call) ?? call.RunAsync());
        return JsonNode.Parse(body.ToArray())!;
    }

    /// <summary>Reads all sources of a service to their ends, and returns the jobs that it plans.</summary>
    public List<Job> PlanJobs(IService service)
    {
        var context = new ServiceContext(Eos.Facts.Places, Eos.Instance.State, [], ServiceDefaults);
        var jobs = new List<Job>();
        foreach (var source in service.Sources(context))
        {
            var tally = new Tally([]);
            var items = ServicesInMemory.ReadAll(Eos, source.Files);
            jobs.AddRange(items.Select(item => source.Plan(item, context, tally)).OfType<Job>());
        }

        return jobs;
    }

    public EosClient ClientOf(uint uid) => new(new LinkInMemory(Eos), Eos.Head(uid).Claim);

    private void AddUsers()
    {
        // The accounts are stored in one change, which is faster. `user add` then only creates the homes.
        var users = Enumerable
            .Range(0, size)
            .Select(number => new Account($"user{number}", FirstUid + (uint)number, FirstUid + (uint)number)
            {
                Home = $"{Homes}/user{number}",
                HasOwnGroup = true,
                CountsBuckets = true,
            })
            .ToList();
        var revision = users.Aggregate(Revision.None, AccountTable.Store);
        Eos.Instance.Answer(new InstanceProtocol.Change(Eos.HeadOfAnother().Op, _ => revision), Eos.Now);
        foreach (var user in users)
        {
            Lab.Run(Root, $"user add {user.Name} --quota=1000000");
            AddBelongings(user.Uid, user.Name, recipient: "cem");
            if (user.Uid % 5 == 0)
                Lab.Run(Root, $"team add team-of-{user.Name} {user.Name}");
        }
    }

    private void AddBelongings(uint uid, string name, string recipient)
    {
        Lab.Put(uid, $"{Homes}/{name}/shared");
        Lab.Run(uid, $"share add {Homes}/{name}/shared --with={recipient}");
        Lab.Run(uid, $"s3 key add --id=key-{uid} --secret={new string('s', 16)}");
        var id = $"{uid}".PadLeft(Passwords.IdLength, '0');
        Lab.Run(uid, $"password new laptop --id={id} --digest={new string('0', 64)}");
    }
}
