package dev.mqttdq.offender.listener;

/** The first of seven classes in one cycle. */
public interface Tangle {
    Second next();
}

interface Second {
    Third next();
}

interface Third {
    Fourth next();
}

interface Fourth {
    Fifth next();
}

interface Fifth {
    Sixth next();
}

interface Sixth {
    Seventh next();
}

interface Seventh {
    Tangle next();
}
