using System.Net.Sockets;
using System.Text;
using Eos.Client;

namespace Eos.Tests.Support.Deaths;

/// <summary>
/// Makes the calls of one connection with the .NET client, by the protocol of <c>Agent</c> in <c>clients.py</c>.
/// </summary>
internal sealed class ClientAgent(EosClient client, Stream connection)
{
    private readonly Dictionary<string, OpenedFile> _openFiles = [];

    /// <summary>Serves until the process is killed. All connections share one client, as in an application.</summary>
    public static async Task ListenAsync(string socket, string endpoints, string authority, string token)
    {
        await using var client = EosClient.Connect(
            new()
            {
                Endpoints = [.. endpoints.Split(',').Select(endpoint => new Uri(endpoint))],
                CertificateAuthority = authority,
                Token = token,
            }
        );
        await client.StatAsync("/eos/dev/home");

        using var listener = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        listener.Bind(new UnixDomainSocketEndPoint(socket));
        listener.Listen();
        while (true)
            _ = ServeAsync(client, await listener.AcceptAsync());
    }

    private static async Task ServeAsync(EosClient client, Socket socket)
    {
        await using var connection = new NetworkStream(socket, ownsSocket: true);
        await new ClientAgent(client, connection).RunAsync();
    }

    private async Task RunAsync()
    {
        while ((await ReadLineAsync()).Split(' ') is [var verb, var path, var offset, var length])
        {
            var data = new byte[int.Parse(length)];
            await connection.ReadExactlyAsync(data);
            try
            {
                await RespondAsync("ok", await ExecuteAsync(verb, path, long.Parse(offset), data));
            }
            catch (Exception failure)
            {
                await RespondAsync("failed", Encoding.UTF8.GetBytes($"{failure.GetType().Name}: {failure.Message}"));
            }
        }
    }

    private async Task<byte[]> ExecuteAsync(string verb, string path, long offset, byte[] data)
    {
        if (verb == "read")
            return await client.Files.ReadAllBytesAsync(path);

        await (
            verb switch
            {
                "create" => client.Files.WriteAllBytesAsync(path, data),
                "update" => UpdateAsync(path, offset, data),
                "close" => _openFiles[path].DisposeAsync().AsTask(),
                _ => throw new ArgumentException($"'{verb}' is not a request", nameof(verb)),
            }
        );
        return [];
    }

    private async Task UpdateAsync(string path, long offset, byte[] data)
    {
        if (!_openFiles.TryGetValue(path, out var file))
            file = _openFiles[path] = await client.OpenAsync(path, OpenIntent.Update);
        await file.WriteAsync(data, offset);
        await file.SyncAsync();
    }

    /// <summary>Reads byte by byte, because the data follows the line. Returns an empty line at the end.</summary>
    private async Task<string> ReadLineAsync()
    {
        var line = new StringBuilder();
        var next = new byte[1];
        while (await connection.ReadAsync(next) == 1 && next[0] != '\n')
            line.Append((char)next[0]);
        return line.ToString();
    }

    private async Task RespondAsync(string status, byte[] data)
    {
        await connection.WriteAsync(Encoding.ASCII.GetBytes($"{status} {data.Length}\n"));
        await connection.WriteAsync(data);
    }
}
