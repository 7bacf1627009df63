using System.Collections.Concurrent;
using System.Diagnostics;

namespace Eos.Benchmarks;

/// <summary>Clients that each send one request after another until they are stopped, and at least one.</summary>
internal sealed class ClientLoad
{
    private readonly ConcurrentQueue<double> _latencies = new();
    private readonly ConcurrentQueue<string> _errors = new();
    private readonly Task _clients;
    private volatile bool _isStopped;

    /// <param name="request">Sends a request, given the client's own random numbers.</param>
    public ClientLoad(int clients, Func<Random, Task> request) =>
        _clients = Task.WhenAll(Enumerable.Range(0, clients).Select(_ => RunAsync(request)));

    /// <summary>The durations of all finished requests in milliseconds, including the failed ones.</summary>
    public IReadOnlyCollection<double> Latencies => _latencies;

    public int Failed => _errors.Count;

    public int Succeeded => _latencies.Count - Failed;

    /// <summary>Stops the clients when a task ends, and waits for their pending requests.</summary>
    public async Task<ClientLoad> StopAfterAsync(Task task)
    {
        await task;
        await StopAsync();
        return this;
    }

    public async Task StopAsync()
    {
        _isStopped = true;
        await _clients;
        foreach (var (error, count) in _errors.CountBy(error => error))
            Console.Error.WriteLine($"  {count} × {error}");
    }

    private async Task RunAsync(Func<Random, Task> request)
    {
        var random = new Random();
        do
        {
            var start = Stopwatch.GetTimestamp();
            try
            {
                await request(random);
            }
            catch (Exception error) when (error is HttpRequestException or IOException or OperationCanceledException)
            {
                _errors.Enqueue(error.Message);
            }
            _latencies.Enqueue(Stopwatch.GetElapsedTime(start).TotalMilliseconds);
        } while (!_isStopped);
    }
}
