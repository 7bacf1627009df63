using System.Diagnostics;
using System.Globalization;
using Eos.Api;
using Eos.Client;
using Eos.Kernel;

namespace Eos.Benchmarks;

/// <summary>Fills an instance toward the sizes that Eos is designed for, and prints how far it got.</summary>
/// <param name="limit">The max time for each kind of data.</param>
internal sealed class SiteFill(FirstDayNodes nodes, string folder, TimeSpan limit) : IAsyncDisposable
{
    private const int Workers = 16;
    private const int FirstUid = 200_000;

    /// <summary>The shares, and also the passwords, of each user.</summary>
    private const int PerUser = 5;

    /// <summary>Each mount is a process on this machine.</summary>
    private const int MountsPerCore = 4;

    private readonly EosClient _root = nodes.Connect(0);
    private readonly List<MountedFolder> _mounts = [];
    private int _users;

    public async Task RunAsync()
    {
        var ann = (await _root.StatAsync(FirstDayNodes.Home)).Attributes.Owner;
        var mounts = File.Exists("/dev/fuse") ? MountsPerCore * Environment.ProcessorCount : 0;

        Report.TableHeader("Data", "Design", "Created", "Time");
        _users = await FillAsync("Users", 20_000, AddUserAsync);
        await FillAsync("Shares", 100_000, AddShareAsync, max: _users > PerUser ? PerUser * _users : 0);
        await FillAsync("Passwords", 100_000, AddPasswordAsync, max: PerUser * _users);
        await FillAsync("Entries in one bin", 1_000_000, number => DeleteFileAsync(As(ann.Uid, ann.Gid), number));
        await FillAsync("Directories", 100_000_000, AddDirectoryAsync);
        await FillAsync("Mounts", 2_000, MountAsync, max: mounts);
    }

    public async ValueTask DisposeAsync()
    {
        foreach (var mount in _mounts)
            await mount.DisposeAsync();
        await _root.DisposeAsync();
    }

    /// <summary>Creates the items from number 0 on, until the time is up. Returns their count.</summary>
    private async Task<int> FillAsync(string kind, int design, Func<int, Task> create, int max = int.MaxValue)
    {
        var clock = Stopwatch.StartNew();
        var numbers = Enumerable.Range(0, Math.Min(design, max)).TakeWhile(_ => clock.Elapsed < limit);
        var count = 0;
        await Parallel.ForEachAsync(
            numbers,
            new ParallelOptions { MaxDegreeOfParallelism = Workers },
            async (number, _) =>
            {
                await create(number);
                Interlocked.Increment(ref count);
            }
        );
        Report.TableRow([kind, $"{design:N0}", $"{count:N0}", $"{clock.Elapsed.TotalSeconds:f0} s"]);
        return count;
    }

    private EosClient As(uint uid, uint gid) => _root.As(_root.Claim with { RoleUid = uid, RoleGid = gid });

    private Task AddUserAsync(int number) =>
        _root.AdministerAsync("user", "add", [$"user{number}"], [new("uid", $"{FirstUid + number}")]);

    /// <summary>Shares a folder of each user with the users who follow.</summary>
    private async Task AddShareAsync(int number)
    {
        var round = Math.DivRem(number, _users, out var user);
        var home = $"/eos/dev/home/user{user}";
        var ids = (await _root.StatAsync(home)).Attributes.Owner;
        var owner = As(ids.Uid, ids.Gid);
        var path = $"{home}/shared{round}";
        await owner.MakeDirectoryAsync(path);
        await owner.AdministerAsync("share", "add", [path], [new("with", $"user{(user + round + 1) % _users}")]);
    }

    private Task AddPasswordAsync(int number) =>
        _root.AdministerAsync(
            "password",
            "new",
            [$"device{number}"],
            [
                new("user", $"user{number % _users}"),
                new("id", number.ToString($"x{Passwords.IdLength}", CultureInfo.InvariantCulture)),
                new("digest", Passwords.DigestOf($"{Guid.NewGuid()}")),
            ]
        );

    private static async Task DeleteFileAsync(EosClient owner, int number)
    {
        var path = $"{FirstDayNodes.Home}/result-{number}";
        await owner.TouchAsync(path, placed: false);
        await owner.RemoveAsync(path);
    }

    private Task AddDirectoryAsync(int number) =>
        _root.MakeDirectoryAsync(
            $"/eos/dev/tree/{number / 1_000_000}/{number / 1_000 % 1_000}/{number % 1_000}",
            parents: true
        );

    private Task MountAsync(int number)
    {
        var mount = new MountedFolder($"mount{number}", folder);
        lock (_mounts)
            _mounts.Add(mount);
        return mount.MountHomeAsync(nodes);
    }
}
