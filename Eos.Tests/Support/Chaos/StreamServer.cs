using Eos.Client;
using Eos.Kernel;

namespace Eos.Tests.Support.Chaos;

/// <summary>
/// Exposes the client's stream API to the model test. Each input line is <c>read</c>, <c>write</c> or <c>discard</c>,
/// followed by <c>UID PATH HEX</c>. Each response is <c>ok HEX</c> or <c>refused TEXT</c>.
/// </summary>
internal static class StreamServer
{
    public static async Task RunAsync(string remoting, string keytab)
    {
        await using var root = EosClient.Connect(
            new() { Endpoints = [new($"akka.tcp://{remoting}")], Keytab = keytab }
        );
        while ((await Console.In.ReadLineAsync())?.Split(' ') is [var verb, var user, var path, var hex])
        {
            var client = root.As(root.Claim with { RoleUid = uint.Parse(user), RoleGid = uint.Parse(user) });
            try
            {
                var bytes = Convert.FromHexString(hex);
                if (verb == "read")
                    bytes = await ReadAsync(client, path);
                else
                    await WriteAsync(client, path, bytes, commits: verb == "write");
                Console.WriteLine($"ok {Convert.ToHexString(bytes)}");
            }
            catch (EosException refusal)
            {
                Console.WriteLine($"refused {refusal.Message.ReplaceLineEndings(" ")}");
            }
        }
    }

    /// <summary>Reads a whole file, second half first.</summary>
    private static async Task<byte[]> ReadAsync(EosClient client, string path)
    {
        await using var input = await client.OpenReadAsync(path, CancellationToken.None);
        var bytes = new byte[input.Length];
        var half = (int)input.Seek(bytes.Length / 2, SeekOrigin.Begin);
        await input.ReadExactlyAsync(bytes.AsMemory(half));
        input.Position = 0;
        await input.ReadExactlyAsync(bytes.AsMemory(0, half));
        return bytes;
    }

    /// <summary>Commits or discards a new file. A discarded file is padded so that its transfer begins.</summary>
    private static async Task WriteAsync(EosClient client, string path, byte[] bytes, bool commits)
    {
        await using var output = await client.CreateAsync(path);
        await output.WriteAsync(bytes);
        await (commits ? output.CommitAsync() : output.WriteAsync(new byte[6 << 20]).AsTask());
    }
}
