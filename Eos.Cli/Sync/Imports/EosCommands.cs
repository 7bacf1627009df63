using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Cli.Sync;

/// <summary>Sends requests to CERN's EOS 5, whose commands a client reads as files of <c>/proc/user</c>.</summary>
internal sealed class EosCommands(XRootDDirectory.Server server, CancellationToken cancel) : IDisposable
{
    /// <summary>The max number of entries of a directory that is requested as JSON, which describes them all.</summary>
    public const int MaxJsonEntries = 5000;

    public const string SpaceKey = "sys.forced.space";

    /// <summary>The text that replaces each ampersand in a response, and that is not escaped itself.</summary>
    public const string Seal = "#and#";

    private const string JsonTag = "mgm.proc.json=",
        OutputTag = "mgm.proc.stdout=",
        ErrorTag = "&mgm.proc.stderr=",
        CodeTag = "&mgm.proc.retc=";

    private static readonly string[] AccessKeys =
    [
        AttributeKeys.SysAcl,
        AttributeKeys.Link,
        EosAccessMap.EvaluateKey,
        EosAccessMap.MaskKey,
        SpaceKey,
    ];

    /// <summary>A server limits the commands that one client has open.</summary>
    private readonly SemaphoreSlim _commands = new(8);

    public XRootDDirectory.Server Server => server;

    private static XRootDLibrary Library => XRootDLibrary.Instance;

    public static async Task<bool> IsEosAsync(XRootDDirectory.Server server, CancellationToken cancel)
    {
        using var commands = new EosCommands(server, cancel);
        try
        {
            await commands.IsRootAsync();
            return true;
        }
        catch (EosException)
        {
            return false;
        }
    }

    public static string Unseal(string text) => text.Replace(Seal, "&", StringComparison.Ordinal);

    /// <summary>Checks for root, because only root is sure to see every entry and every ACL.</summary>
    public async Task<bool> IsRootAsync() =>
        (await RunAsync("/", "mgm.cmd=whoami")).Contains("Identity: uid=0 ", StringComparison.Ordinal);

    /// <summary>Returns null if the server answers that the path does not exist.</summary>
    public async Task<XRootDStatus?> StatAsync(string path)
    {
        try
        {
            return await CallAsync(path, Library.Stat);
        }
        catch (EosException missing) when (missing.Why == Errno.NoEntry)
        {
            return null;
        }
    }

    public Task<List<string>> ListAsync(string path) => CallAsync(path, Library.List);

    /// <summary>Calls the library with the URL of a path, and adds the path to any error.</summary>
    public async Task<T> CallAsync<T>(string path, Func<string, T> call)
    {
        try
        {
            return await Task.Run(() => call(server.RequestOf(path)), cancel).WaitAsync(cancel);
        }
        catch (EosException failure)
        {
            throw new EosException(failure.Why, $"{server.UrlOf(path)}: {failure.Message}");
        }
    }

    /// <summary>Returns an entry with its stored attributes, and for a directory with its names.</summary>
    /// <param name="address">A path, or an id such as <c>fid:7</c>.</param>
    public Task<SourceEntry> DescribeFullyAsync(string address) => DescribeAsync(address, "mgm.format=json");

    /// <summary>Returns an entry without attributes and names, at the same cost for a directory of any size.</summary>
    public Task<SourceEntry> DescribeBrieflyAsync(string address) => DescribeAsync(address, "mgm.file.info.option=-m");

    /// <summary>Returns the attributes that apply to an entry, including those of its link and its space.</summary>
    public async Task<ImmutableSortedDictionary<string, string>> ListAttributesAsync(string path, SourceEntry entry)
    {
        // This command also replaces the text in an encoded path.
        var subject = Select(
            path.Contains(XRootDDirectory.Server.SealedAmpersand, StringComparison.Ordinal) ? entry.Address : path
        );
        var text = await RunAsync(path, $"mgm.cmd=attr&mgm.subcmd=ls&{subject}");
        var attributes = AttributeListing.Parse(text);
        foreach (var key in AttributeListing.IsTrusted(text) ? [] : AccessKeys)
        {
            if (await FindAttributeAsync(path, entry, key) is { } value)
                attributes = attributes.Add(key, value);
        }

        return attributes;
    }

    /// <summary>Returns the value that applies to an entry, or null if there is none.</summary>
    public async Task<string?> FindAttributeAsync(string path, SourceEntry entry, string key)
    {
        try
        {
            var command = $"mgm.cmd=attr&mgm.subcmd=get&mgm.attr.key={key}&{Select(entry.Address)}";
            return AttributeListing.Parse(await RunAsync(path, command)).GetValueOrDefault(key);
        }
        catch (EosException missing) when (missing.Why == Errno.NoData)
        {
            return null;
        }
    }

    public async Task<List<SourceQuota>> ListQuotasAsync() =>
        [
            .. SourceQuota.Parse(
                await RunAsync("/", "mgm.cmd=quota&mgm.subcmd=ls&mgm.quota.format=m&mgm.quota.printid=n")
            ),
        ];

    public void Dispose() => _commands.Dispose();

    private static string Select(string address) =>
        address.StartsWith('/')
            ? $"eos.encodepath=1&mgm.path={XRootDDirectory.Server.Encode(address)}"
            : $"mgm.path={address}";

    private static string Read(string url)
    {
        var file = Library.OpenToRead(url);
        try
        {
            using var all = new MemoryStream();
            var buffer = new byte[16 << 10];
            while (Library.Read(file, all.Length, buffer) is > 0 and var count)
                all.Write(buffer, 0, count);
            return Encoding.UTF8.GetString(all.GetBuffer(), 0, (int)all.Length).TrimEnd('\0');
        }
        finally
        {
            Library.Close(file);
        }
    }

    private async Task<SourceEntry> DescribeAsync(string address, string format)
    {
        var text = await RunAsync(address, $"mgm.cmd=fileinfo&{format}&{Select(address)}");
        try
        {
            return text.StartsWith('{') ? SourceEntry.ParseJson(text) : SourceEntry.ParseLine(text);
        }
        catch (Exception invalid)
            when (invalid
                    is JsonException
                        or InvalidOperationException
                        or FormatException
                        or OverflowException
                        or ArgumentException
            )
        {
            throw new EosException(Errno.BadMessage, $"{server.UrlOf(address)}: the server's record is not valid");
        }
        catch (EosException refusal)
        {
            throw new EosException(refusal.Why, $"{server.UrlOf(address)}: {refusal.Message}");
        }
    }

    /// <summary>Returns the output of a command, or throws its error.</summary>
    /// <param name="subject">The path that an error names.</param>
    private async Task<string> RunAsync(string subject, string command)
    {
        var response = await SendAsync(subject, command);
        if (response.StartsWith(JsonTag, StringComparison.Ordinal))
            return Unseal(response[JsonTag.Length..]);

        if (
            response.TrimStart('&').Split([OutputTag, ErrorTag, CodeTag], StringSplitOptions.None)
            is not ["", .., var error, var code]
        )
            throw new EosException(Errno.BadMessage, $"{server.UrlOf(subject)}: the server's response is not valid");
        if (code.Trim() != "0")
            throw new EosException(
                Digits.TryParse(code.Trim(), out uint number) && (Errno)number is Errno.NoEntry or Errno.NoData
                    ? (Errno)number
                    : Errno.InputOutput,
                $"{server.UrlOf(subject)}: {Unseal(error).Trim()}"
            );

        var output = response.TrimStart('&')[OutputTag.Length..].Split(ErrorTag)[0];
        if (!output.Contains(Seal, StringComparison.Ordinal))
            return output;

        // This format tells an ampersand from the text that stands for it, but has no errors.
        var exact = await SendAsync(subject, $"{command}&mgm.format=fuse");
        return Unseal(exact).TrimEnd('\n') == Unseal(output).TrimEnd('\n') ? exact : Unseal(output);
    }

    private async Task<string> SendAsync(string subject, string command)
    {
        var url = $"{server.UrlOf("/proc/user/")}?{command}{(server.Query.Length > 1 ? $"&{server.Query[1..]}" : "")}";
        await _commands.WaitAsync(cancel);
        try
        {
            return await Task.Run(() => Read(url), cancel).WaitAsync(cancel);
        }
        catch (EosException failure)
        {
            // ENOENT here says nothing about the subject.
            throw new EosException(
                failure.Why == Errno.NoEntry ? Errno.InputOutput : failure.Why,
                $"{server.UrlOf(subject)}: a command of EOS failed: {failure.Message}"
            );
        }
        finally
        {
            _commands.Release();
        }
    }
}
