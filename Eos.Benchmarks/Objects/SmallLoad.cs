using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Diagnostics;
using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Text;

namespace Eos.Benchmarks;

/// <summary>An HTTP endpoint that stores and serves objects without redirects.</summary>
/// <param name="Folder">The URL path that contains the objects.</param>
internal sealed record HttpTarget(int Port, string Folder)
{
    /// <summary>The query string that is appended to the path of a PUT request.</summary>
    public string PutQuery { get; init; } = "";

    /// <summary>Whether requests are signed in the same way as by <see cref="S3Client"/>.</summary>
    public bool IsSigned { get; init; }

    /// <summary>The bearer token that requests carry, or null for none.</summary>
    public string? Token { get; init; }

    /// <summary>The object size, in bytes. It must be at most 1 MiB, or a multiple of 1 MiB.</summary>
    public int Size { get; init; } = 4096;
}

/// <param name="Rate">The number of requests per second.</param>
/// <param name="P99">The 99th percentile latency, in milliseconds.</param>
internal sealed record HttpLoadResult(int Count, double Rate, double P99);

/// <summary>
/// Generates PUT and GET load with one thread and connection per client, and verifies every byte read. The clients
/// implement only minimal HTTP, because they share the CPU with the server.
/// </summary>
internal static class SmallLoad
{
    private const int MaxBlock = 1 << 20,
        MaxHeaderBytes = 8192;

    private static readonly byte[] RandomBytes = RandomNumberGenerator.GetBytes(MaxBlock);

    /// <summary>Uploads objects named <c>prefix</c> plus 0, 1, 2 and so on for the given time.</summary>
    /// <param name="keys">The number of distinct names, after which the numbering restarts at 0.</param>
    /// <exception cref="IOException">A request failed.</exception>
    public static HttpLoadResult Put(HttpTarget to, string prefix, int clients, TimeSpan time, int keys = int.MaxValue)
    {
        var next = -1;
        return Run(to, clients, time, client => client.Put(prefix, Interlocked.Increment(ref next) % keys));
    }

    /// <summary>Reads random objects among the first <c>stored</c> objects for the given time.</summary>
    public static HttpLoadResult Get(HttpTarget from, string prefix, int stored, int clients, TimeSpan time) =>
        Run(from, clients, time, client => client.Get(prefix, client.Random.Next(stored)));

    private static HttpLoadResult Run(HttpTarget target, int clients, TimeSpan time, Action<Client> request)
    {
        var latencies = new ConcurrentQueue<double>();
        Exception? failure = null;
        var clock = Stopwatch.StartNew();
        var threads = Enumerable.Range(0, clients).Select(seed => new Thread(() => Work(seed))).ToList();
        threads.ForEach(thread => thread.Start());
        threads.ForEach(thread => thread.Join());
        if (failure is not null)
            throw new IOException(failure.Message);
        var count = latencies.Count;
        return new(count, count / clock.Elapsed.TotalSeconds, latencies.Order().ElementAt(count * 99 / 100));

        void Work(int seed)
        {
            try
            {
                using var client = new Client(target, seed);
                do
                {
                    var began = clock.Elapsed;
                    request(client);
                    latencies.Enqueue((clock.Elapsed - began).TotalMilliseconds);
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

        /// <summary>The block that objects repeat, with a new stamp each time to defeat deduplication.</summary>
        private readonly byte[] _block;
        private readonly byte[] _buffer;

        public Client(HttpTarget target, int seed)
        {
            _target = target;
            Random = new Random(seed);
            _block = RandomBytes[..Math.Min(target.Size, MaxBlock)];
            _buffer = new byte[MaxHeaderBytes + _block.Length];
            _socket.ReceiveTimeout = 120_000;
            _socket.Connect(IPAddress.Loopback, target.Port);
        }

        public Random Random { get; }

        public void Put(string prefix, int number)
        {
            var path = $"{_target.Folder}/{prefix}{number}";
            var head = WriteHeaders("PUT", path);
            for (var at = 0; at < _target.Size; at += _block.Length, head = 0)
            {
                Stamp(number, at, Stopwatch.GetTimestamp());
                _block.CopyTo(_buffer, head);
                _socket.Send(_buffer.AsSpan(0, head + _block.Length));
            }
            var (length, filled) = ReceiveHeaders($"PUT {path}");
            Fill(filled, length);
        }

        public void Get(string prefix, int number)
        {
            var path = $"{_target.Folder}/{prefix}{number}";
            _socket.Send(_buffer.AsSpan(0, WriteHeaders("GET", path)));
            var (length, filled) = ReceiveHeaders($"GET {path}");
            if (length != _target.Size)
                throw new IOException($"{path} has {length} bytes instead of {_target.Size}");
            for (var at = 0; at < length; at += _block.Length, filled = 0)
            {
                Fill(filled, _block.Length);
                Stamp(number, at, BinaryPrimitives.ReadInt64LittleEndian(_buffer));
                if (!_buffer.AsSpan().StartsWith(_block))
                    throw new IOException($"the contents of {path} differ from what was uploaded");
            }
        }

        public void Dispose() => _socket.Dispose();

        private void Stamp(int number, int offset, long time)
        {
            BinaryPrimitives.WriteInt64LittleEndian(_block, time);
            BinaryPrimitives.WriteInt64LittleEndian(_block.AsSpan(8), time ^ (((long)number << 32) + offset));
        }

        private int WriteHeaders(string method, string path)
        {
            var writes = method == "PUT";
            var signature = _target.IsSigned ? S3Client.HeadersOf(_target.Port, method, path, "") : [];
            var head =
                $"{method} {path}{(writes ? _target.PutQuery : "")} HTTP/1.1\r\nHost: 127.0.0.1:{_target.Port}\r\n"
                + string.Concat(signature.Select(header => $"{header.Name}: {header.Value}\r\n"))
                + (_target.Token is { } token ? $"Authorization: Bearer {token}\r\n" : "")
                + (writes ? $"Content-Type: application/octet-stream\r\nContent-Length: {_target.Size}\r\n" : "");
            return Encoding.ASCII.GetBytes($"{head}\r\n", _buffer);
        }

        /// <returns>The body length, and the number of body bytes already at the start of the buffer.</returns>
        private (int Length, int Filled) ReceiveHeaders(string request)
        {
            const string lengthHeader = "\r\ncontent-length: ";
            var filled = 0;
            int end;
            while ((end = _buffer.AsSpan(0, filled).IndexOf("\r\n\r\n"u8)) < 0)
                filled += Receive(filled..MaxHeaderBytes);
            var head = Encoding.ASCII.GetString(_buffer, 0, end + 2);
            var at = head.IndexOf(lengthHeader, StringComparison.OrdinalIgnoreCase);
            if (!head.StartsWith("HTTP/1.1 20", StringComparison.Ordinal) || at < 0)
                throw new IOException($"{request}: {head}");

            var number = head.AsSpan(at + lengthHeader.Length);
            _buffer.AsSpan((end + 4)..filled).CopyTo(_buffer);
            return (int.Parse(number[..number.IndexOf('\r')], CultureInfo.InvariantCulture), filled - end - 4);
        }

        private void Fill(int filled, int length)
        {
            while (filled < length)
                filled += Receive(filled..length);
        }

        private int Receive(Range into) =>
            _socket.Receive(_buffer.AsSpan(into)) is > 0 and var read
                ? read
                : throw new IOException("the server closed the connection");
    }
}
