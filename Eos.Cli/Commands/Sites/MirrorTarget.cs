using Eos.Client;
using Eos.Kernel;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>Checks that a new mirror would displace nobody's data.</summary>
internal static class MirrorTarget
{
    /// <summary>Accepts the instance's <c>proc</c>, and empty homes such as that of its first administrator.</summary>
    /// <exception cref="EosException">ENOTEMPTY if the directory has any other entry.</exception>
    public static async Task RequireUnusedAsync(EosClient client, string path, CancellationToken cancel)
    {
        var top = path.TrimEnd('/');
        var proc = top.Split('/') is ["", "eos", _] ? $"{top}/proc" : null;
        var users = await client.AdministerAsync("user", "ls", [], null, cancel);
        var homes = users.Records.Select(user => user.ValueOf("home")).Where(home => home.Length > 0).ToList();

        var waiting = new Stack<string>([top]);
        while (waiting.TryPop(out var directory))
        {
            await foreach (var entry in client.ListAsync($"{directory}/", cancel: cancel))
            {
                var child = $"{directory}/{entry.Name}";
                if (child == proc)
                    continue;
                if (
                    entry.Kind != EntryKind.Directory
                    || !homes.Exists(home => $"{home}/".StartsWith($"{child}/", StringComparison.Ordinal))
                )
                    throw new EosException(
                        Errno.NotEmpty,
                        $"{path}: a new mirror needs an empty directory, but {PlainText.Name(child)} exists"
                    );
                waiting.Push(child);
            }
        }
    }
}
