namespace Eos.Fst;

/// <summary>Provides the threads for disk calls, so that simulations can replace them.</summary>
internal interface IDiskThreads
{
    /// <summary>Takes one of the few permits to block a thread that other work shares.</summary>
    bool TryBorrowShared();

    void ReturnShared();

    /// <summary>Runs work on a shared thread, but not within the caller.</summary>
    void RunShared(IThreadPoolWorkItem work);

    /// <summary>Runs work at once, on a thread that nothing else needs.</summary>
    void RunDedicated(IThreadPoolWorkItem work);
}
