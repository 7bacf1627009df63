using System.Buffers.Binary;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Eos.Benchmarks;

/// <summary>A port that stores and serves objects by HTTP without a redirect.</summary>
/// <param name="Folder">The path below which they lie.</param>
internal sealed record HttpTarget(int Port, string Folder)
{
    /// <summary>What follows the path of a PUT.</summary>
    public string PutQuery { get; init; } = "";

    /// <summary>Requests are signed as <see cref="S3Client"/> signs them.</summary>
    public bool IsSigned { get; init; }
}

/// <summary>
/// Clients that store and read objects of 4 KiB, each by a thread and a connection of its own. They speak just enough
/// HTTP, because they share the processor with the server. Every byte that is read is compared.
/// </summary>
internal static class SmallLoad
{
    public const int Size = 4096;

    /// <summary>Stores the objects <c>prefix</c> 0, 1, … for a while.</summary>
    /// <exception cref="IOException">A request has failed.</exception>
    public static (int Count, double Rate) Put(HttpTarget to, string prefix, int clients, TimeSpan time)
    {
        var next = -1;
        return Run(to, clients, time, client => client.Put(prefix, Interlocked.Increment(ref next)));
    }

    /// <summary>Reads any of the first so many objects for a while.</summary>
    public static (int Count, double Rate) Get(
        HttpTarget from,
        string prefix,
        int stored,
        int clients,
        TimeSpan time
    ) => Run(from, clients, time, client => client.Get(prefix, client.Random.Next(stored)));

    private static (int, double) Run(HttpTarget target, int clients, TimeSpan time, Action<Client> request)
    {
        var count = 0;
        Exception? failure = null;
        var clock = Stopwatch.StartNew();
        var threads = Enumerable.Range(0, clients).Select(seed => new Thread(() => Work(seed))).ToList();
        threads.ForEach(thread => thread.Start());
        threads.ForEach(thread => thread.Join());
        return failure is null ? (count, count / clock.Elapsed.TotalSeconds) : throw new IOException(failure.Message);

        void Work(int seed)
        {
            try
            {
                using var client = new Client(target, seed);
                do
                {
                    request(client);
                    Interlocked.Increment(ref count);
                } while (clock.Elapsed < time);
            }
            catch (Exception broken) when (broken is IOException or SocketException)
            {
                failure = broken;
            }
        }
    }

    private sealed class Client : IDisposable
    {
        private readonly HttpTarget _target;
        private readonly Socket _socket = new(SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        private readonly byte[] _object = new byte[Size];
        private readonly byte[] _buffer = new byte[4 * Size];

        public Client(HttpTarget target, int seed)
        {
            _target = target;
            Random = new Random(seed);
            new Random(1).NextBytes(_object);
            _socket.ReceiveTimeout = 60_000;
            _socket.Connect(IPAddress.Loopback, target.Port);
        }

        public Random Random { get; }

        public void Put(string prefix, int number) => Ask("PUT", prefix, number);

        public void Get(string prefix, int number)
        {
            if (!Ask("GET", prefix, number).SequenceEqual(_object))
                throw new IOException($"object {prefix}{number} has other bytes");
        }

        public void Dispose() => _socket.Dispose();

        /// <returns>The body of the answer.</returns>
        private ReadOnlySpan<byte> Ask(string method, string prefix, int number)
        {
            var writes = method == "PUT";
            var path = $"{_target.Folder}/{prefix}{number}";
            var signature = _target.IsSigned ? S3Client.HeadersOf(_target.Port, method, path, "") : [];
            var head =
                $"{method} {path}{(writes ? _target.PutQuery : "")} HTTP/1.1\r\nHost: 127.0.0.1:{_target.Port}\r\n"
                + string.Concat(signature.Select(header => $"{header.Name}: {header.Value}\r\n"))
                + (writes ? $"Content-Type: application/octet-stream\r\nContent-Length: {Size}\r\n\r\n" : "\r\n");
            var length = Encoding.ASCII.GetBytes(head, _buffer);
            BinaryPrimitives.WriteInt32LittleEndian(_object, number);
            _object.CopyTo(_buffer, length);
            _socket.Send(_buffer.AsSpan(0, length + (writes ? Size : 0)));
            return Receive($"{method} {path}");
        }

        private ReadOnlySpan<byte> Receive(string request)
        {
            const string lengthHeader = "\r\ncontent-length: ";
            var filled = 0;
            int end;
            while ((end = _buffer.AsSpan(0, filled).IndexOf("\r\n\r\n"u8)) < 0)
                filled += Fill(filled);
            var head = Encoding.ASCII.GetString(_buffer, 0, end + 2);
            var at = head.IndexOf(lengthHeader, StringComparison.OrdinalIgnoreCase);
            if (!head.StartsWith("HTTP/1.1 20", StringComparison.Ordinal) || at < 0)
                throw new IOException($"{request}: {head}");

            var number = head.AsSpan(at + lengthHeader.Length);
            var length = int.Parse(number[..number.IndexOf('\r')], CultureInfo.InvariantCulture);
            while (filled < end + 4 + length)
                filled += Fill(filled);
            return _buffer.AsSpan(end + 4, length);
        }

        private int Fill(int filled) =>
            _socket.Receive(_buffer.AsSpan(filled)) is > 0 and var read ? read : throw new IOException("it has closed");
    }
}
