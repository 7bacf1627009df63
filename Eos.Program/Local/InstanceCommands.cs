using Eos.Cli;
using Eos.Cli.Commands;
using Eos.Host;
using Eos.Kernel;

namespace Eos.Program;

/// <summary>Implements the <c>up</c>, <c>status</c>, <c>down</c> and <c>restore</c> commands.</summary>
internal sealed class InstanceCommands(Home home, TextWriter output)
{
    private static readonly TimeSpan LinkTimeout = TimeSpan.FromSeconds(10);

    /// <summary>The writer for informational messages, which <c>EOS_QUIET</c> suppresses.</summary>
    private readonly TextWriter _info = Home.Variable("EOS_QUIET") is null ? output : TextWriter.Null;

    public async Task<int> UpAsync(IReadOnlyList<string> args)
    {
        var options = new LocalCommandOptions(
            home,
            "up",
            args,
            0,
            "--nodes=",
            "--fs=",
            "--data=",
            "--listen",
            "--anonymous"
        );
        var (nodes, filesystems) = (options.Count("--nodes"), options.Count("--fs"));
        var instance = ThisProgram.InstanceIn(CreateDataDirectory(options), listens: options["--listen"] is not null);
        if (DataFolder.IsOne(instance.Data))
            throw options.Invalid(
                $"{instance.Data} is the data directory of a single node; use {home.Command} server --data"
            );
        var trial = await PrepareAccessAsync(instance, options);
        await instance.UpAsync(nodes ?? Math.Max(1, instance.Nodes.Count), filesystems);
        await trial.FinishAsync(isRequested: options["--anonymous"] is not null);
        await new InstanceExpansion(instance, _info, Console.Error).FinishAsync();
        if (instance.Listens)
            output.WriteLine("other machines can reach the HTTP, data and Redis ports");
        if (_info == TextWriter.Null)
            return 0;

        home.MakeCurrent(instance.Data);
        foreach (var node in instance.Nodes)
            output.WriteLine(node.Describe());
        var http = instance.Node(1).Status?["http"];
        var s3 = instance.Node(1).Status?["s3"];
        output.WriteLine(
            $"""

            The console, in a browser:
                {await ConsoleLinkAsync(instance, $"http://127.0.0.1:{http?.Split(':')[^1]}")}

            Next:
                {home.Command} cp {(home.Checkout is null ? "FILE" : "README.md")} /eos/dev/readme
                {home.Command} ls -l /eos/dev
                TOKEN=$({home.Command} token --path /eos/dev/ --tree --expires 1d)
                curl -L "http://{http}/eos/dev/readme?authz=$TOKEN"
                curl http://{http}/health
                export $({home.Command} s3 key add) && aws --endpoint-url http://{s3} s3 mb s3://first
                {home.Command} --help
                {home.Command} down
            """
        );
        return 0;
    }

    public Task<int> StatusAsync(IReadOnlyList<string> args)
    {
        var instance = GetExistingInstance("status", args);
        var meansService =
            instance.Nodes.Count == 0 && args.Count == 0 && home.Checkout is null && Directory.Exists(Home.ServiceData);
        var nodes = meansService ? LocalNode.FindAll(Home.ServiceData) : instance.Nodes;
        var none =
            $"no instance in {instance.Data}{(meansService ? "; for this machine's service, run 'eos health'" : "")}";
        foreach (var line in nodes.Select(node => node.Describe()).DefaultIfEmpty(none))
            output.WriteLine(line);
        return Task.FromResult(nodes.Count > 0 ? 0 : 1);
    }

    public async Task<int> DownAsync(IReadOnlyList<string> args)
    {
        var instance = GetExistingInstance("down", args);
        await instance.DownAsync();
        _info.WriteLine($"stopped the instance in {instance.Data}");
        return 0;
    }

    public async Task<int> RestoreAsync(IReadOnlyList<string> args)
    {
        var options = new LocalCommandOptions(home, "restore", args, 1, "--data=", "--cluster=", "--host=");
        if (options.Operands is not [var from] || options["--cluster"] is not { } cluster)
            throw options.Invalid(
                "to get a file back, use 'eos recycle restore PATH' or 'eos snapshot restore'; to restore a whole "
                    + "instance, specify the directory of a backup or member, and --cluster with a new id"
            );
        var data = CreateDataDirectory(options);
        var parent = ThisProgram.InstanceIn(Path.GetDirectoryName(data) ?? data);
        var instance = parent.HasFirstNode(data) ? parent : ThisProgram.InstanceIn(data);
        if (instance.Nodes.FirstOrDefault(node => node.Pid is not null) is { } running)
            throw new EosException(Errno.Busy, $"{running.Name} is still running: stop the instance first");
        if (options["--host"] is not null && !DataFolder.IsOne(data))
            throw options.Invalid("--host requires --data with the data directory of a single node");

        return await ServerCommand.ReportRestoreAsync(async () =>
        {
            output.WriteLine(
                DataFolder.IsOne(data)
                    ? await RestoreCommand.ReplaceAsync(Path.GetFullPath(from), data, cluster, options["--host"])
                    : await instance.RestoreAsync(from, cluster)
            );
            if (instance == parent)
                parent.RecordRestore(cluster);
            return 0;
        });
    }

    /// <summary>
    /// Prepares an open trial, or checks an existing instance that is to listen. The variable applies only to a new
    /// instance, so that a restart does not undo <c>eos vid anonymous off</c>.
    /// </summary>
    private async Task<AnonymousTrial> PrepareAccessAsync(LocalInstance instance, LocalCommandOptions options)
    {
        var isNew = instance.Nodes.Count == 0;
        var opens = (AnonymousTrial.IsRequestedByVariable(options) && isNew) || options["--anonymous"] is not null;
        if (opens && instance.Listens)
            throw options.Invalid("--listen cannot be used with --anonymous or EOS_ANONYMOUS=on");

        var trial = new AnonymousTrial(ThisProgram.InstanceIn(instance.Data), home);
        if (opens && isNew)
            trial.Prepare();
        if (instance.Listens && !isNew && instance.Nodes.All(node => node.Pid is null))
            await trial.CheckBeforeListeningAsync();
        return trial;
    }

    /// <summary>Returns a console link, or an error text. It uses the socket, which needs no actor system.</summary>
    private static async Task<string> ConsoleLinkAsync(LocalInstance instance, string origin)
    {
        var socket = instance.Node(1).PathOf("socket");
        var options = instance.AsRoot with { Sockets = File.Exists(socket) ? [socket] : [], Timeout = LinkTimeout };
        try
        {
            await using var client = Connection.Open(options, _ => { });
            return await ConsoleCommand.LinkAsync(client, origin, CancellationToken.None);
        }
        catch (EosException refusal)
        {
            return $"cannot create a link: {refusal.Message}";
        }
    }

    private LocalInstance GetExistingInstance(string command, IReadOnlyList<string> args)
    {
        var data = new LocalCommandOptions(home, command, args, 0, "--data=").Data;
        return data is null || Directory.Exists(data)
            ? ThisProgram.InstanceIn(data ?? home.CurrentData)
            : throw new EosException(Errno.NoEntry, $"{command}: directory '{data}' does not exist");
    }

    private string CreateDataDirectory(LocalCommandOptions options)
    {
        var data = options.Data ?? home.DefaultData;
        try
        {
            return Path.TrimEndingDirectorySeparator(Directory.CreateDirectory(data).FullName);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw options.Invalid($"cannot make the folder '{data}': {ErrorText.Of(e, data)}");
        }
    }
}
