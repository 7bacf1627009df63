using System.Diagnostics;
using System.Globalization;

namespace Eos.Benchmarks;

/// <summary>Measures one line of the report: the node's CPU time, the elapsed time and the slowest request.</summary>
internal sealed class GrowMeter(GrowNode node)
{
    private readonly Lock _gate = new();
    private readonly TimeSpan _cpuBefore = node.CpuTime;
    private readonly Stopwatch _clock = Stopwatch.StartNew();
    private TimeSpan _slowest;

    public async Task RequestAsync(Func<Task> request)
    {
        var began = _clock.Elapsed;
        await request();
        var latency = _clock.Elapsed - began;
        lock (_gate)
            _slowest = latency > _slowest ? latency : _slowest;
    }

    public void PrintMean(string name, int count) =>
        Print(
            name,
            (node.CpuTime - _cpuBefore).TotalMicroseconds / count,
            _clock.Elapsed.TotalMicroseconds / count,
            "us",
            _slowest
        );

    public void PrintTotal(string name) =>
        Print(name, (node.CpuTime - _cpuBefore).TotalSeconds, _clock.Elapsed.TotalSeconds, "s", _slowest);

    public static void Print(string name, double cpu, double elapsed, string unit, TimeSpan pause) =>
        Console.WriteLine(
            string.Create(
                CultureInfo.InvariantCulture,
                $"  {name, -26} {cpu, 9:N1} / {elapsed, 9:N1} {unit, -2}  longest pause {pause.TotalSeconds:N2} s"
            )
        );
}
