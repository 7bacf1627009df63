using System.Collections.Immutable;
using Eos.Api;
using Eos.Identity;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Tests.Support;

/// <summary>An in-memory instance with three users. Ann and Bob are in the team <c>lab</c>, and Cem is not.</summary>
internal sealed class LabInMemory
{
    public const uint Root = 0,
        Ann = AccountTable.FirstId,
        Bob = Ann + 1,
        Cem = Ann + 2,
        Gid = Ann + 3;

    public const string Lab = "/eos/dev/teams/lab",
        Homes = "/eos/dev/home";

    public LabInMemory()
        : this(new()) { }

    public LabInMemory(NamespaceInMemory eos)
    {
        Eos = eos;
        foreach (var name in new[] { "ann", "bob", "cem" })
            Run(Root, $"user add {name}");
        Run(Root, "team add lab ann bob");
    }

    public NamespaceInMemory Eos { get; }

    /// <summary>Parses a command whose options have the form <c>--name</c> or <c>--name=value</c>.</summary>
    public static Administer Request(Head head, string command)
    {
        var parts = command.Split(' ');
        var options = parts
            .Where(part => part.StartsWith('-'))
            .Select(part => part[2..].Split('='))
            .ToImmutableSortedDictionary(pair => pair[0], pair => pair.ElementAtOrDefault(1) ?? "");
        return new(head, parts[0], parts[1], [.. parts[2..].Where(part => !part.StartsWith('-'))], options);
    }

    public IFinal Try(uint uid, string command) => Eos.Do(head => Request(head, command), uid);

    public Report Run(uint uid, string command)
    {
        var answer = Try(uid, command);
        Assert.True(answer is Report, $"{command}: {answer}");
        return (Report)answer;
    }

    public Errno Fails(uint uid, string command) => Assert.IsType<Refused>(Try(uid, command)).Why;

    /// <summary>Returns the original paths of the entries that a user lists, in order.</summary>
    public string[] Listed(uint uid, string options = "") =>
        [
            .. Run(uid, $"recycle ls {options}".TrimEnd())
                .Records.Select(item => item["restore-path"]!)
                .Order(StringComparer.Ordinal),
        ];

    public void Put(uint uid, string path, string? mode = null)
    {
        Eos.Put(path, uid);
        if (mode is not null)
            Chmod(path, mode);
    }

    public void Mkdir(uint uid, string path, string? mode = null)
    {
        Eos.Must(head => new MakeDirectory(head, path, false, null), uid);
        if (mode is not null)
            Chmod(path, mode);
    }

    public void Chmod(string path, string mode)
    {
        Eos.Must(head => new ChangeMode(head, path, Convert.ToUInt32(mode, 8)));
        Eos.ClearPathCache();
    }

    /// <summary>Gives a directory a bucket policy with one statement, which has the given JSON fields.</summary>
    public void SetPolicy(string path, string fields)
    {
        var attributes = NoOptions.Add(BucketPolicy.Key, $$"""{"Statement":[{ {{fields}} }]}""");
        var request = new ChangeAttributes(Eos.Head(), path, attributes, "", false);
        var root = RecycleBin.Keeper with { Proof = Proof.AccessKey };
        Assert.IsType<Done>(Eos.Do(new OwnershipOperation(request, root, Eos.Facts).RunAsync));
    }

    /// <summary>Removes a file or tree, and returns its restore key.</summary>
    /// <param name="toOwnersBin">True to store the entry as format 5 did, whose bins ignored teams and homes.</param>
    public string Remove(uint uid, string path, bool toOwnersBin = false)
    {
        var state = Eos.Instance.State;
        if (toOwnersBin)
            Eos.SeenInstance = state with
            {
                Sections = state.Sections.RemoveRange(state.Sections.Keys.Where(InstanceState.IsAccountSection)),
            };
        var answer = Eos.Do(head => new RemoveTree(head, path), uid);
        Eos.SeenInstance = null;
        return Assert.IsType<TreeDone>(answer).RestoreKey;
    }

    /// <summary>Removes a directory's files one by one and then the directory. Returns the directory's key.</summary>
    public string RemoveAsOnMount(uint uid, string path)
    {
        foreach (var name in Eos.Ls(path))
            Eos.Must(head => new RemoveFile(head, $"{path}/{name}"), uid);
        Eos.Must(head => new RemoveDirectory(head, path) { IsRecycled = true }, uid);
        return Run(uid, "recycle ls").Records.Single(item => item["restore-path"] == path)["restore-key"]!;
    }

    public bool Reads(uint uid, string path) => Eos.Do(head => new OpenRead(head, path), uid) is not Refused;

    /// <param name="token">The result of <see cref="TokenOfLink"/>.</param>
    public bool Reads(string token, string path)
    {
        var bearer = Eos.Head() with { Claim = Claim.Nobody with { Door = "https", Token = token } };
        return Eos.Do(new OpenRead(bearer, path)) is not Refused;
    }

    /// <summary>Returns the token with which a link's page reads, or an invalid one if the link has ended.</summary>
    public string TokenOfLink(string urlOrCode)
    {
        var code = urlOrCode.Split('/')[^1];
        return Try(Root, $"share link --code={code}") is Report { Records: [var link] } ? link["token"]! : code;
    }

    public Owner OwnerOf(string path) =>
        Eos.Do(head => new Inform(head, path)) switch
        {
            FileInformation file => file.File.Owner,
            var other => Assert.IsType<DirectoryInformation>(other).Directory.Owner,
        };

    /// <summary>Runs the job of the recycle service that follows an upgrade.</summary>
    public IFinal Sort() => Eos.Do(new RecycleSortOperation(Eos.Head(), Eos.Facts).RunAsync);
}
